package crowds

import (
	"bytes"
	"fmt"
	"regexp"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/crowd"
	"alsbot/sim/scene"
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

// `make bench` reads the processor times of the list and of a scrape from the log.
func TestManyHostsThatFailAtOnceMakeOneMessage(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{hosts: crowd.New().Add(*manyHosts, "web"), more: "watch: {every: 5m}\n"}, func(s site) {
		switchOthers := func(change func(*crowd.Host)) {
			for i := 2; i <= *manyHosts; i++ {
				s.Change(fmt.Sprint("web", i), change)
			}
			s.Sleep(21 * time.Minute)
		}
		switchOthers(isDown)
		all := s.Slack.Messages(scene.Prod)
		if len(all) != 1 || len(all[0].Text()) > 1000 {
			t.Errorf("the channel has:\n%s", s.Transcript())
		}
		processor := func() float64 { return s.processorTime().Seconds() }
		const lists = 20
		before := processor()
		for range lists {
			if rows := len(s.Do("problems").Table); rows < *manyHosts {
				t.Fatalf("the list has %d rows", rows)
			}
		}
		t.Logf("the list takes %f s", (processor()-before)/lists)

		before = processor()
		if series := bytes.Count(s.Get("/metrics"), []byte(`kind="host-down"`)); series != *manyHosts-1 {
			t.Errorf("the metrics have %d hosts that are down", series)
		}
		t.Logf("a scrape takes %f s", processor()-before)

		switchOthers(func(h *crowd.Host) { h.Down = false })
		if all := s.Slack.Messages(scene.Prod); len(all) != 2 || len(all[1].Text()) > 1000 {
			t.Errorf("the channel has:\n%s", s.Transcript())
		}
	})
}
