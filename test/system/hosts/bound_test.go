//go:build full

package hosts

import (
	"slices"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// outdateLists makes alsbot refresh its lists at its next reading of the first host.
func (s site) outdateLists() { s.Nodes[0].Run("touch -d yesterday /var/cache/alsbot/apt/refreshed") }

func TestAnApprovalSurvivesAVersionThatIsAlreadyThere(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 2)
	s.Publish(hostbed.Security, app("2"))
	id := s.Ask("os patch")
	s.Request(id)
	s.Nodes[0].Install(app("2"))
	s.Publish(hostbed.Security, app("3"))
	s.outdateLists()
	s.ends(s.Approve(id), runs.Succeeded)
	s.have("app", "2", "2")
}

func TestAScheduleThatHasWaitedInstallsWhatItPlanned(t *testing.T) {
	sweep.Nightly(t)
	s := newSiteWith(t, hostbot.Options{Hosts: 1,
		Config: `schedules: [{name: often, cluster: web, cron: "*/3 * * * * *", timezone: UTC, command: os patch lib}]`})
	s.Say("schedule pause often")
	s.Await("the end of early runs", func() bool { return !slices.ContainsFunc(s.Runs(), func(r runs.Run) bool { return !r.State.Final() }) })
	s.Install(hostbed.Package{Name: "lib", Version: "1"})
	s.Publish(hostbed.Security, hostbed.Package{Name: "lib", Version: "2"})
	awaitDpkg, letEnd := s.publishSlowApp()
	first := s.Approve(s.Ask("os patch app"))
	awaitDpkg()
	s.Say("schedule resume often")
	var scheduled runs.Run
	s.Await("a scheduled run in the queue", func() bool {
		return slices.ContainsFunc(s.Runs(), func(r runs.Run) bool { scheduled = r; return r.ID != first && r.State == runs.Queued })
	})
	s.Say("schedule pause often")
	s.Publish(hostbed.Security, hostbed.Package{Name: "lib", Version: "3"})
	s.outdateLists()
	letEnd()
	s.ends(scheduled.ID, runs.Succeeded)
	s.have("lib", "2")
}
