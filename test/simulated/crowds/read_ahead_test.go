package crowds

import (
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/crowd"
	"alsbot/sim/sweep"
)

// untilTheLastTurn starts a roll of 14 hosts, and returns while only the last one is still at work.
func (s site) untilTheLastTurn(takes time.Duration) (id string) {
	s.Change("web14", func(h *crowd.Host) { h.InstallTakes = takes })
	id = s.start("os patch")
	s.untilDrained("web14")
	s.Sleep(10 * time.Second)
	return id
}

func fourteenHosts() setup { return setup{hosts: crowd.New().Add(14, "web")} }

func TestFinishedHostsAreReadDuringTheLastTurn(t *testing.T) {
	sweep.Slow(t)
	onSite(t, fourteenHosts(), func(s site) {
		id := s.untilTheLastTurn(time.Minute)
		read := s.Host("web1").Readings
		if waiting := s.Host("web14").Readings; read != waiting+1 {
			t.Errorf("web1 was read %d times, and the host at work %d times", read, waiting)
		}
		s.ends(id, runs.Succeeded, "Installed 20 packages on 14")
		s.only("read more or less often than web1", "", func(h crowd.Host) bool { return h.Readings != read })
	})
}

func TestAHostThatChangesAfterItsEarlyReadingIsReadAgain(t *testing.T) {
	sweep.Slow(t)
	onSite(t, fourteenHosts(), func(s site) {
		id := s.untilTheLastTurn(time.Minute)
		s.Change("web2", func(h *crowd.Host) { h.Patched = false })
		s.ends(id, runs.Failed, "not installed on web2")
	})
}

func TestAnEarlyReadingHoldsForFiveMinutes(t *testing.T) {
	sweep.Slow(t)
	onSite(t, fourteenHosts(), func(s site) {
		id := s.untilTheLastTurn(6 * time.Minute)
		read := s.Host("web1").Readings
		s.ends(id, runs.Succeeded)
		if now := s.Host("web1").Readings; now != read+1 {
			t.Errorf("web1 was read %d times after its early reading", now-read)
		}
	})
}
