package crowds

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/crowd"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// through returns a roll whose steps all run on one host.
func through(host string) string { return strings.ReplaceAll(crowd.Roll, "run:", "on: "+host+", run:") }

func TestAHostOfAnotherClusterDrainsOneHostAtATime(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{hosts: crowd.New().Add(20, "web").Add(1, "lb"), budget: "50%", roll: through("lb1")}, func(s site) {
		s.ends(s.start("os patch"), runs.Succeeded)
		s.allPatchedBut("lb1")
		s.mostOut(10)
		if most := s.Account().MostDrains; most != 1 {
			t.Errorf("%d steps ran on lb1 at once", most)
		}
		s.Change("web3", isSick)
		s.ends(s.ask("status"), runs.Succeeded, `web3  fails the check "it serves"`)
	})
}

func TestADelegateInTheRollGoesLastAloneAndWithoutThoseSteps(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{hosts: crowd.New().Add(1, "proxy").Add(6, "web"), budget: "50%", roll: through("proxy1")}, func(s site) {
		id := s.ask("os patch")
		s.says(s.message(scene.Approve, id), "proxy1 runs steps for the other hosts. It goes last, alone, and without those steps")
		s.ends(s.approve(id), runs.Succeeded)
		s.allPatchedBut("")
		events := s.Account().Events
		if last := events[len(events)-2:]; !slices.Equal(last, []string{"install proxy1", "boot proxy1"}) || len(s.drains()) != 6 {
			t.Errorf("the events were %q", events)
		}
	})
}

func TestNothingStartsWithoutTheDelegate(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(1, "proxy").Add(6, "web").Add(1, "lb"), budget: "50%", roll: through("lb1")}, func(s site) {
		s.Change("lb1", isDown)
		s.ends(s.ask("os patch"), runs.Failed, "lb1@edge is unreachable")
		s.setup.roll = through("proxy1")
		s.Reload(s.setup.config())
		s.Change("proxy1", isDown)
		for _, command := range []string{"os patch", "os patch --skip proxy1"} {
			if r := s.ends(s.ask(command), runs.Failed, "proxy1 is unreachable"); strings.Contains(r.Next.Text, "--skip") {
				t.Errorf("the advice is %q", r.Next.Text)
			}
		}
		s.only("touched", "", func(h crowd.Host) bool { return h.Downloads > 0 })
	})
}

func TestUndrainUsesTheDelegate(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(3, "web").Add(1, "lb"), roll: through("lb1")}, func(s site) {
		s.Change("web1", func(h *crowd.Host) { h.SickAfterBoot = true })
		s.ends(s.start("os patch"), runs.Failed, "web1 was rebooted and is still drained")
		s.Change("web1", func(h *crowd.Host) { h.Sick = false })
		s.ends(s.ask("undrain web1"), runs.Succeeded, "web1 is back in service")
		s.only("still drained", "", func(h crowd.Host) bool { return h.Drained })
	})
}
