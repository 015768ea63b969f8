package roll

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// randomFleet returns up to 16 hosts with overlapping roles, some of them out of service.
func randomFleet(random *rand.Rand) Fleet {
	f := Fleet{Budget: 1 + random.IntN(8)}
	sometimes := func() bool { return random.IntN(8) == 0 }
	for i := range 1 + random.IntN(16) {
		h := Host{Name: fmt.Sprint("host", i), Stage: Waiting, Named: sometimes(), Alone: sometimes(), Unhealthy: sometimes()}
		h.Alone = h.Alone && sometimes() // Few hosts go alone.
		for _, role := range []string{"web", "db", "cache"} {
			if random.IntN(3) == 0 {
				h.Roles = append(h.Roles, role)
			}
		}
		h.Silent = h.Unhealthy && random.IntN(2) == 0
		if sometimes() {
			h.Stage = NoTurn
			h.Skipped = random.IntN(2) == 0
		}
		f.Hosts = append(f.Hosts, h)
	}
	return f
}

// brokenRule says which rule a roll would break by starting the turn of a host. It is written without Next's sums.
func brokenRule(f Fleet, h Host) string {
	count := func(meets func(Host) bool) int {
		return len(slices.DeleteFunc(slices.Clone(f.Hosts), func(other Host) bool { return !meets(other) }))
	}
	out := func(other Host) bool { return other.Stage == AtWork || other.Unhealthy }
	atWork := count(func(other Host) bool { return other.Stage == AtWork })
	switch {
	case h.Stage != Waiting || h.Silent:
		return "it can't have a turn"
	case atWork >= f.Budget:
		return "too many are at work"
	case atWork > 0 && count(func(other Host) bool { return other.Stage == Finished }) == 0:
		return "the first host isn't alone"
	case atWork > 0 && (h.Alone || count(func(other Host) bool { return other.Stage == AtWork && other.Alone }) > 0):
		return "a delegate isn't alone"
	case count(func(other Host) bool { return other.Stage == Finished && other.Unhealthy }) > 0:
		return "a host has failed after its turn"
	case h.Unhealthy:
		return ""
	case count(func(other Host) bool { return out(other) && !other.Skipped }) >= f.Budget:
		return "the budget has no room"
	}
	for _, role := range h.Roles {
		has := func(other Host) bool { return slices.Contains(other.Roles, role) }
		size := count(has)
		down := count(func(other Host) bool { return has(other) && out(other) })
		if 2*(down+1) > size && count(func(other Host) bool { return has(other) && other.Stage == AtWork }) > 0 {
			return "more than half of " + role + " would be out"
		}
		if size > 1 && down == size-1 && !h.Named {
			return "it is the last working host of " + role
		}
	}
	return ""
}

// Turns end in a random order, and hosts fail and recover meanwhile.
func TestNextBreaksNoRuleAndNeverWaitsForNothing(t *testing.T) {
	seen := map[Reason]int{}
	for seed := range uint64(5000) {
		random := rand.New(rand.NewPCG(seed, 0))
		f := randomFleet(random)
		for going := true; going; {
			d := f.Next()
			seen[d.Reason]++
			var atWork []int
			for i, h := range f.Hosts {
				if h.Stage == AtWork {
					atWork = append(atWork, i)
				}
			}
			switch {
			case d.Reason == MayGo:
				if rule := brokenRule(f, f.Hosts[d.Host]); rule != "" {
					t.Fatalf("seed %d: %s may go, although %s: %+v", seed, f.Hosts[d.Host].Name, rule, f)
				}
				f.Hosts[d.Host].Stage = AtWork
			case d.Reason == PassOver && f.Hosts[d.Host].Silent:
				f.Hosts[d.Host].Stage = NoTurn
			case len(atWork) > 0:
				f.Finish(atWork[random.IntN(len(atWork))])
			case d.Reason == Busy || d.Reason == PassOver:
				t.Fatalf("seed %d: the decision is %+v with nothing at work: %+v", seed, d, f)
			default:
				going = false
			}
			if random.IntN(30) == 0 {
				f.RecordHealth(map[string]Health{f.Hosts[random.IntN(len(f.Hosts))].Name: {Why: []string{"", "it fails"}[random.IntN(2)]}})
			}
		}
	}
	for reason := Complete; reason <= LastOfARole; reason++ {
		if seen[reason] == 0 {
			t.Errorf("no fleet has led to the reason %d", reason)
		}
	}
}

func TestAHealthyFleetFillsItsBudget(t *testing.T) {
	f := Fleet{Budget: 3}
	for range 8 {
		f.Hosts = append(f.Hosts, Host{Stage: Waiting, Roles: []string{"web"}})
	}
	var waves []int
	for f.Next().Reason != Complete {
		var wave []int
		for d := f.Next(); d.Reason == MayGo; d = f.Next() {
			f.Hosts[d.Host].Stage = AtWork
			wave = append(wave, d.Host)
		}
		for _, i := range wave {
			f.Finish(i)
		}
		waves = append(waves, len(wave))
	}
	if !slices.Equal(waves, []int{1, 3, 3, 1}) {
		t.Errorf("the waves have %v hosts", waves)
	}
}
