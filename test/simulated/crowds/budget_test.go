package crowds

import (
	"slices"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/crowd"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestFortyHostsGoTenAtOnceAfterTheFirst(t *testing.T) {
	sweep.Nightly(t)
	onSite(t, setup{budget: "25%"}, func(s site) {
		id := s.ask("os patch")
		s.says(s.message(scene.Approve, id), "40 hosts: the first alone, then up to 10 at once.")
		s.approve(id)
		s.untilDrained("web11")
		s.Sleep(15 * time.Second)
		s.says(s.message(scene.Prod, id), "✅ web1: done", "⏳ 10 hosts: install the packages (drained)", "• 29 hosts: untouched")
		s.ends(id, runs.Succeeded, "Installed 20 packages on 40")
		s.allPatchedBut("")
		s.mostOut(10)
		account := s.Account()
		if first := account.Events[:4]; !slices.Equal(first, []string{"drain web1", "install web1", "boot web1", "undrain web1"}) {
			t.Errorf("the first host didn't go alone: %q", first)
		}
		if account.MostDownloads < 30 {
			t.Errorf("only %d hosts downloaded at once", account.MostDownloads)
		}
		s.only("checked more than 12 times", "", func(h crowd.Host) bool { return h.Checks > 12 && h.Name != "web1" })
		s.VerifyAudit()
	})
}

func TestASlowHostKeepsOnlyItsOwnPlace(t *testing.T) {
	sweep.Nightly(t)
	onSite(t, setup{budget: "4"}, func(s site) {
		s.Change("web2", func(h *crowd.Host) { h.InstallTakes = time.Hour })
		id := s.start("os patch")
		s.until("all other hosts", func() bool { return s.Host("web40").Reboots == 1 })
		s.only("not installed", "web2", func(h crowd.Host) bool { return h.Installs == 0 })
		s.ends(id, runs.Succeeded)
		s.mostOut(4)
	})
}

func TestTheDefaultIsOneHostAtATime(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{hosts: crowd.New().Add(12, "web")}, func(s site) {
		s.ends(s.start("os patch"), runs.Succeeded)
		s.mostOut(1)
		if got := s.drains(); !slices.Equal(got, s.Where(func(crowd.Host) bool { return true })) {
			t.Errorf("the order was %q", got)
		}
	})
}

func TestAtMostHalfOfARoleIsOut(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(3, "db").Add(9, "web"), budget: "100%"}, func(s site) {
		s.ends(s.start("os reboot --all"), runs.Succeeded)
		if got := s.Account().MostOutOfRole; got["db"] != 1 || got["web"] != 4 {
			t.Errorf("out of service at once: %v, want 1 db and 4 web", got)
		}
		s.mostOut(5)
	})
}

func TestTheLastWorkingHostOfARoleGoesOnlyByName(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(2, "db").Add(4, "web"), budget: "3"}, func(s site) {
		s.Change("db1", isDown)
		for _, command := range []string{"os patch", "os patch --skip db1", "os patch --node role:db"} {
			s.ends(s.ask(command), runs.Failed, "db2 is the last working host with the role db", "os patch --node db2")
		}
		id := s.ask("os patch --node db2")
		s.says(s.message(scene.Approve, id), "⚠️ db2 is the last working host with the role db")
		s.ends(s.approve(id), runs.Succeeded)
		s.only("patched", "db2", func(h crowd.Host) bool { return h.Patched })
	})
}

func TestAFailureStopsNewTurnsAndTheOthersFinish(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{budget: "10"}, func(s site) {
		s.Change("web3", func(h *crowd.Host) { h.FailsToInstall = true })
		s.Change("web5", func(h *crowd.Host) { h.SickAfterBoot = true })
		id := s.start("os patch")
		s.ends(id, runs.Failed, "web3", "The turn has failed on web5 too", "web3 wasn't rebooted and is still drained",
			"web5 was rebooted and is still drained", "and 6 others are done", "web12, web13, web14 and 26 others are untouched")
		s.only("still drained", "web3 web5", func(h crowd.Host) bool { return h.Drained })
		s.ends(s.ask("status"), runs.Succeeded, "2 of 40 hosts need you", "; still drained ❌ web5", "”; still drained")

		s.ends(s.ask("retry "+id), runs.Failed, "web5 isn't healthy")
		s.Change("web3", func(h *crowd.Host) { h.FailsToInstall = false })
		s.Change("web5", func(h *crowd.Host) { h.Sick = false })
		s.ends(s.start("retry "+id), runs.Succeeded, "back in service")
		s.only("not rebooted once, or drained", "", func(h crowd.Host) bool { return h.Reboots != 1 || h.Drained })
		s.mostOut(10)
	})
}

func TestAHostThatFailsSoonAfterItsTurnStopsTheRoll(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{budget: "2"}, func(s site) {
		id := s.start("os patch")
		s.untilDrained("web3")
		s.Change("web1", isSick)
		s.ends(id, runs.Failed, "web1 had passed its turn, but isn't healthy")
		s.only("touched", "web1 web2 web3", func(h crowd.Host) bool { return h.Installs > 0 })
	})
}

func TestAnUnhealthyHostUsesTheBudgetAndGoesLast(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{hosts: crowd.New().Add(12, "web"), budget: "3"}, func(s site) {
		s.Change("web2", isSick) // The reboot repairs it.
		id := s.ask("os patch")
		s.says(s.message(scene.Approve, id), "web2 is already unhealthy")
		s.ends(s.approve(id), runs.Succeeded)
		s.allPatchedBut("")
		s.mostOut(3)
		if got := s.drains(); !slices.Contains(got[len(got)-2:], "web2") {
			t.Errorf("the order was %q", got)
		}
	})
}

func TestOnlyALargerBudgetIsAnotherPlan(t *testing.T) {
	for budget, want := range map[string]runs.State{"3": runs.Succeeded, "6": runs.Void} {
		onSite(t, setup{hosts: crowd.New().Add(12, "web"), budget: "5"}, func(s site) {
			id := s.ask("deploy")
			s.says(s.message(scene.Approve, id), "up to 5 at once")
			s.setup.budget = budget
			s.Reload(s.setup.config())
			s.ends(s.approve(id), want)
			if want == runs.Succeeded {
				s.mostOut(3)
			} else {
				s.mostOut(0)
			}
		})
	}
}

func TestAPauseKeepsItsPlaceAndNoneFollowsTheLastTurn(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(6, "web"), budget: "3", roll: crowd.Roll + ", pause: 1h"}, func(s site) {
		id := s.start("deploy")
		s.Sleep(90 * time.Minute)
		s.only("deployed", "web1 web2 web3 web4", func(h crowd.Host) bool { return h.Deploys == 1 })
		s.Sleep(40 * time.Minute)
		s.Ended(id, runs.Succeeded)
	})
}

func TestNoNewTurnBeginsAfterAFreezeOrACancel(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{budget: "10"}, func(s site) {
		id := s.start("os patch")
		s.untilDrained("web11")
		s.Say(scene.Ann, `freeze --until "in 2h" --reason incident @web`)
		s.ends(id, runs.Failed, "The roll stopped before web12", "frozen", "and 8 others are done")
		s.only("drained, or touched late", "", func(h crowd.Host) bool { return h.Drained || h.Name == "web12" && h.Installs > 0 })
	})
	onSite(t, setup{budget: "10"}, func(s site) {
		id := s.start("os patch")
		s.untilDrained("web11")
		s.Sleep(5 * time.Second)
		s.Say(scene.Ann, "cancel "+id)
		s.ends(id, runs.Cancelled, "web2, web3, web4 and 7 others weren't rebooted and are still drained")
		if patched := s.Where(func(h crowd.Host) bool { return h.Patched }); len(patched) != 11 || len(s.drains()) != 11 {
			t.Errorf("dpkg has finished on %q, and %q were drained", patched, s.drains())
		}
		s.ends(s.ask("status"), runs.Succeeded, "10 of 40 hosts need you", "still drained ⚠️ each of 2 hosts")
	})
}

func TestNoNewTurnBeginsWhileAStepIsOverItsTimeLimit(t *testing.T) {
	sweep.Nightly(t)
	onSite(t, setup{budget: "2", roll: crowd.Roll + ", pause: 1h"}, func(s site) {
		s.Change("web2", func(h *crowd.Host) { h.InstallTakes = 16 * time.Hour })
		id := s.start("os patch")
		s.Sleep(13*time.Hour + 30*time.Minute) // An installation has 12 hours.
		before := len(s.drains())
		s.ends(id, runs.Failed, "web2")
		if after := len(s.drains()); after != before || before < 10 {
			t.Errorf("%d turns had begun at the time limit, and %d in the end", before, after)
		}
	})
}
