//go:build full

package faults

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/store/etcdtest"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// rollBed is three hosts with real apt, which get a new kernel for each roll.
type rollBed struct {
	*hostbot.Bot
	kernels int
}

func newRollBed(t *testing.T) *rollBed {
	t.Helper()
	b := &rollBed{Bot: hostbot.Start(t, hostbot.Options{Program: buildBot(t), Hosts: 3, Cluster: hostbot.Roll})}
	b.Install(hostbed.Kernel(b.kernel())...)
	return b
}

func (b *rollBed) kernel() string { return fmt.Sprint("6.8.0-", b.kernels) }

// begin publishes the next kernel, and returns the approved run that installs it.
func (b *rollBed) begin() string {
	b.kernels++
	b.Publish(hostbed.Security, hostbed.Kernel(b.kernel())...)
	return b.Approve(b.Ask("os patch"))
}

// verify waits for a roll's end. Each host must have been drained, rebooted and undrained once for each kernel, in its turn.
func (b *rollBed) verify(id string) error {
	var errs []error
	if r := b.End(id); r.State != runs.Succeeded {
		errs = append(errs, fmt.Errorf("run %s is %s: %s", id, r.State, r.Why()))
	}
	var turns []string
	for _, n := range b.Nodes {
		turns = append(turns, n.Name+" drain", n.Name+" boot", n.Name+" undrain")
		if kernel, err := n.Try("uname -r"); kernel != b.kernel()+"-generic" {
			errs = append(errs, fmt.Errorf("%s runs %q: %v", n.Name, kernel, err))
		}
	}
	if got := b.Journal(); got != strings.Join(slices.Repeat(turns, b.kernels), ", ") || b.MostDown() != 1 {
		errs = append(errs, fmt.Errorf("%d hosts were down at once, and after %d rolls they have noted: %s", b.MostDown(), b.kernels, got))
	}
	return errors.Join(errs...)
}

// rollKilled kills the bot again and again while it patches and reboots. A trial is a roll.
func rollKilled(t *testing.T, r *report) {
	b := newRollBed(t)
	kills := 0
	for range r.n {
		id := b.begin()
		// The bot's lives get longer, so that the roll ends on a slow machine too.
		for life := 200 * time.Millisecond; !b.Until(id, func(runs.Run) bool { return true }).State.Final(); life += life / 20 {
			time.Sleep(rand.N(life))
			b.Restart()
			kills++
		}
		r.trial(b.verify(id))
	}
	r.figure("%d kills", kills)
}

// rollKilledAtReboot kills the bot as each host goes down, and starts it before or after the host's return. A trial is a roll.
func rollKilledAtReboot(t *testing.T, r *report) {
	b := newRollBed(t)
	for trial := range r.n {
		var powerOn []func()
		for _, n := range b.Nodes {
			powerOn = append(powerOn, n.StayDown())
		}
		id := b.begin()
		for i, n := range b.Nodes {
			b.Await("the shutdown of "+n.Name, func() bool { return !n.Up() })
			b.Kill()
			if (trial+i)%2 == 0 {
				powerOn[i]()
				b.Await("the return of "+n.Name, n.Up)
			}
			b.Restart()
			time.Sleep(rand.N(2 * time.Second))
			powerOn[i]()
		}
		r.trial(b.verify(id))
	}
}

// wideBudget is how many of the six hosts of a wide roll may be out of service at once.
const wideBudget = 3

// newWideRollBed is newRollBed for six hosts, of which several are at work at once.
func newWideRollBed(t *testing.T, etcd []string) *rollBed {
	t.Helper()
	roll := hostbot.Roll + fmt.Sprintln("  max_unavailable:", wideBudget)
	b := &rollBed{Bot: hostbot.Start(t, hostbot.Options{Program: buildBot(t), Hosts: 2 * wideBudget, Cluster: roll, Etcd: etcd})}
	b.Install(hostbed.Kernel(b.kernel())...)
	return b
}

// verifyWide is verify for a roll whose turns overlap.
func (b *rollBed) verifyWide(id string) error {
	var errs []error
	if r := b.End(id); r.State != runs.Succeeded {
		errs = append(errs, fmt.Errorf("run %s is %s: %s", id, r.State, r.Why()))
	}
	did := map[string][]string{}
	drained := 0
	for note := range strings.SplitSeq(b.Journal(), ", ") {
		host, what, _ := strings.Cut(note, " ")
		did[host] = append(did[host], what)
		drained += map[string]int{"drain": 1, "undrain": -1}[what]
		if drained > wideBudget {
			errs = append(errs, fmt.Errorf("%s is one of %d drained hosts", host, drained))
		}
	}
	for _, n := range b.Nodes {
		if !slices.Equal(did[n.Name], slices.Repeat([]string{"drain", "boot", "undrain"}, b.kernels)) {
			errs = append(errs, fmt.Errorf("after %d rolls, %s has noted %q", b.kernels, n.Name, did[n.Name]))
		}
	}
	return errors.Join(errs...)
}

// wideRollKilled is rollKilled with several hosts at work.
func wideRollKilled(t *testing.T, r *report) {
	b := newWideRollBed(t, nil)
	kills := 0
	for range r.n {
		id := b.begin()
		for life := 500 * time.Millisecond; !b.Until(id, func(runs.Run) bool { return true }).State.Final(); life += life / 10 {
			time.Sleep(rand.N(life))
			b.Restart()
			kills++
		}
		r.trial(b.verifyWide(id))
	}
	r.figure("%d kills", kills)
}

// wideRollTakenOver stops the replica that serves while several hosts are drained. Another one takes over, and then the first is
// continued. A trial is a roll.
func wideRollTakenOver(t *testing.T, r *report) {
	b := newWideRollBed(t, etcdtest.Start(t, 1).Endpoints())
	severalAtWork := func(run runs.Run) bool {
		return len(slices.DeleteFunc(run.RollProgress(), func(at turn.Progress) bool { return !at.Drained })) > 1
	}
	for range r.n {
		id := b.begin()
		if run := b.Until(id, severalAtWork); run.State.Final() {
			t.Fatalf("run %s is %s, and never had several hosts at work", id, run.State)
		}
		time.Sleep(rand.N(time.Second))
		b.TakeOver()
		r.trial(b.verifyWide(id))
	}
}
