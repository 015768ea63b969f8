package crowds

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/crowd"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// hourly returns a setup with four hosts in @web and two in @edge. A schedule patches one cluster at each half hour.
func hourly(cluster string) setup {
	return setup{hosts: crowd.New().Add(4, "web").Add(2, "lb"), budget: "2",
		more: `schedules: [{name: nightly, cluster: ` + cluster + `, cron: "30 * * * *", command: os patch, one_at_a_time: false}]` + "\n"}
}

// nextScheduled waits for the next time of that schedule, and returns its run.
func (s site) nextScheduled() string {
	s.SleepUntil(time.Now().Add(30 * time.Minute).Truncate(time.Hour).Add(30*time.Minute + time.Second))
	return s.Runs()[0].ID
}

// breakWeb1 runs an update that leaves web1 unhealthy, and returns its run.
func (s site) breakWeb1() string {
	s.Change("web1", func(h *crowd.Host) { h.SickAfterBoot = true })
	return s.ends(s.start("os patch"), runs.Failed).ID
}

func isRepaired(h *crowd.Host)       { h.Sick = false }
func gotTheUpdate(h crowd.Host) bool { return h.Installs > 0 }

// holdsBack checks that the next run of the schedule of @edge installs nothing, because web1 has failed with the updates.
func (s site) holdsBack() {
	s.t.Helper()
	s.ends(s.nextScheduled(), runs.Succeeded, "library0", "are held back as suspect: web1 of @web failed")
}

func TestTheUpdateThatHasKilledAHostStaysOutUntilItIsAcknowledged(t *testing.T) {
	sweep.Slow(t)
	onSite(t, hourly("web"), func(s site) {
		first := s.breakWeb1()
		s.Change("web1", isDown)
		s.ends(s.nextScheduled(), runs.Failed, "web1 is unreachable", "It has failed with library0", "os patch --skip web1")
		s.ends(s.ask("os patch --skip web1"), runs.Succeeded, "web1 failed with them in run "+first)
		s.only("updated", "web1", gotTheUpdate)
		s.says(s.Say(scene.Ann, "acknowledge "+first).Text, "may now get library0 3.0.2-1~deb12u2")
		s.Ended(s.nextScheduled(), runs.Succeeded)
		s.only("updated", "web1 web2 web3 web4", gotTheUpdate)
	})
}

func TestAHostThatFailsAfterItsTurnMakesTheUpdateSuspect(t *testing.T) {
	onSite(t, hourly("edge"), func(s site) {
		id := s.start("os patch")
		s.untilDrained("web4")
		s.Change("web1", func(h *crowd.Host) { h.Sick = true })
		s.ends(id, runs.Failed, "web1 had passed its turn")
		s.holdsBack()
		s.only("updated", "web1 web2 web3 web4", gotTheUpdate)
	})
}

func TestASuspicionEndsWithTheVersionOnAHealthyFailedHost(t *testing.T) {
	sweep.Slow(t)
	with := hourly("edge")
	onSite(t, with, func(s site) {
		config := s.setup.config()
		config.Store = "keep_runs: 1h"
		s.Reload(config)
		first := s.breakWeb1()
		s.Sleep(3 * time.Hour)
		s.ends(s.ask("status"), runs.Succeeded, "Updates that are held back: library0")
		s.holdsBack()
		s.Ended(first, runs.Failed) // Retention has kept it, so that it can be undone.
		s.Change("web1", isRepaired)
		s.ask("status")
		s.Ended(s.nextScheduled(), runs.Succeeded)
		s.only("updated", "web1 lb1 lb2", gotTheUpdate)
	})
}

func TestOnlyARequestThatNamesASuspectInstallsIt(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{hosts: hourly("").hosts}, func(s site) {
		onEdge := func(command string) string {
			id := s.Say(scene.Ann, command+" @edge").Run
			s.Sleep(10 * time.Second)
			return id
		}
		earlier := s.approve(onEdge("os patch --at 30m"))
		first := s.breakWeb1()
		s.Sleep(30 * time.Minute)
		s.ends(earlier, runs.Succeeded, "are held back as suspect")
		s.ends(onEdge("os patch"), runs.Succeeded, "are held back as suspect")
		s.only("updated", "web1", gotTheUpdate)
		knowing := onEdge("os patch library0")
		s.says(s.message(scene.Approve, knowing), "web1 of @web failed", "anyway")
		s.ends(s.approve(knowing), runs.Succeeded)
		s.Change("web1", isRepaired)
		s.ends(s.start("retry "+first), runs.Succeeded)
		if status := s.ends(s.ask("status"), runs.Succeeded); len(status.Verdict.Data.OpenItems) > 0 {
			s.t.Errorf("something is still open: %s", status.Verdict.Summary)
		}
		s.VerifyAudit()
	})
}

func TestAHiddenFailedHostHoldsNothingBack(t *testing.T) {
	sweep.Slow(t)
	onSite(t, hourly("edge"), func(s site) {
		s.breakWeb1()
		config := s.setup.config()
		open := config.Clusters
		config.Clusters = func(b *bubble.Bubble) string {
			return strings.Replace(open(b), "name: web,", "name: web, access: {viewer: [U0ANN]},", 1)
		}
		s.Reload(config)
		s.Ended(s.nextScheduled(), runs.Succeeded)
	})
}

func TestARollStopsWhenItsUpdateFailsInAnotherCluster(t *testing.T) {
	onSite(t, hourly("all"), func(s site) {
		s.Change("web1", func(h *crowd.Host) { h.SickAfterBoot = true })
		s.Change("lb1", func(h *crowd.Host) { h.InstallTakes = 5 * time.Minute })
		s.nextScheduled()
		s.See("The roll stopped before lb2.*are held back as suspect: web1 of @web failed")
		s.only("updated", "web1 lb1", gotTheUpdate)
	})
}

func TestACancelDoesNotHideTheFailedHost(t *testing.T) {
	with := hourly("edge")
	with.roll = crowd.Roll + ", pause: 10m"
	onSite(t, with, func(s site) {
		id := s.start("os patch")
		s.Sleep(5 * time.Minute)
		s.Change("web1", isDown)
		s.Say(scene.Ann, "cancel "+id)
		s.holdsBack()
	})
}

// The config of `init` has no steps under roll, and a budget of one. alsbot restarts between the nights.
func TestTheSecondNightWithoutAnyRollSteps(t *testing.T) {
	sweep.Nightly(t)
	with := hourly("web")
	with.budget = "1"
	with.roll = "drain: []"
	onSite(t, with, func(s site) {
		first := s.nextScheduled()
		s.until("the installation on web1", func() bool { return gotTheUpdate(s.Host("web1")) })
		s.Sleep(10 * time.Second)
		s.Change("web1", isDown)
		s.ends(first, runs.Failed)
		s.Stop()
		s.Start()
		s.Ended(s.nextScheduled(), runs.Failed)
		s.See("web1 is unreachable.*It has failed with library0")
		s.ends(s.ask("os patch --skip web1"), runs.Succeeded, "web1 failed with them in run "+first)
		s.only("updated", "web1", gotTheUpdate)
		s.Change("web1", isUp)
		s.Ended(s.nextScheduled(), runs.Succeeded)
		s.allPatchedBut("lb1 lb2")
	})
}
