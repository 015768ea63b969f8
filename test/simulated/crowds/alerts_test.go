package crowds

import (
	"regexp"
	"testing"
	"time"

	"alsbot/runs"
	"alsbot/sim/crowd"
	"alsbot/sim/sweep"
)

var alert = regexp.MustCompile(`❌ @web[^\n]*`)

func TestOnlyHostsOutsideTheirTurnRaiseAnAlert(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{hosts: crowd.New().Add(12, "web"), budget: "4", more: "watch: {every: 10s}\n"}, func(s site) {
		s.ends(s.start("os reboot --all"), runs.Succeeded)
		if raised := alert.FindString(s.Transcript()); raised != "" {
			t.Errorf("hosts at work have raised an alert: %s", raised)
		}
		id := s.start("os patch")
		s.untilDrained("web5")
		s.Change("web12", isDown)
		s.Sleep(30 * time.Second)
		s.says(alert.FindString(s.Transcript()), "web12 is unreachable")
		if state := s.Run(id).State; state != runs.Running {
			t.Errorf("the roll is already %s", state)
		}
	})
}

func TestTheOnlyHostRaisesAnAlertOnceItsRebootIsOverdue(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(1, "web"), more: "watch: {every: 10s}\n"}, func(s site) {
		id := s.start("os reboot --all")
		s.untilDrained("web1")
		s.Sleep(10 * time.Second)
		s.Change("web1", isDown)
		s.Sleep(14 * time.Minute)
		if raised := alert.FindString(s.Transcript()); raised != "" {
			t.Errorf("a reboot that still has time has raised an alert: %s", raised)
		}
		s.ends(id, runs.Failed, "didn't come back")
		s.Sleep(time.Minute)
		s.says(alert.FindString(s.Transcript()), "is unreachable")
	})
}
