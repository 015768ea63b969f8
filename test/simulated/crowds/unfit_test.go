package crowds

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/crowd"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func isUnderRepair(h *crowd.Host) { h.Sick, h.Drained = true, true }
func isOffline(h *crowd.Host)     { h.Offline = true }

func TestAHostThatBecomesUnfitAfterTheApprovalIsLeftOut(t *testing.T) {
	sweep.Nightly(t)
	for why, trouble := range map[string]func(*crowd.Host){"unreachable": isDown, "unhealthy": isUnderRepair, "apt fails": isOffline} {
		t.Run(why, func(t *testing.T) {
			onSite(t, setup{hosts: crowd.New().Add(4, "web"), budget: "2", roll: crowd.Roll + ", pause: 1s"}, func(s site) {
				id := s.start("os patch --at 10m")
				s.Change("web3", trouble)
				s.ends(id, runs.Succeeded, "Left out: web3 ("+why+")")
				s.only("updated", "web1 web2 web4", gotTheUpdate)
				s.VerifyAudit()
			})
		})
	}
}

func TestNoTurnLeavesARoleWithFewerThanHalfUnlessApproversKnew(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{hosts: crowd.New().Add(3, "web").Add(1, "db"), budget: "2"}, func(s site) {
		id := s.start("os patch --at 10m")
		s.Change("web3", isDown)
		r := s.ends(id, runs.Succeeded, "web3 (unreachable)", "web1 and web2 (fewer than half of the role would be in service)")
		s.only("updated", "db1", gotTheUpdate)

		again := s.ask(strings.TrimSuffix(r.Next.Offers[0], " @web"))
		s.says(s.message(scene.Approve, again), "2 of the 3 hosts with the role web are out of service")
		s.ends(s.approve(again), runs.Succeeded)
		s.only("updated", "web1 web2 db1", gotTheUpdate)
	})
}

func TestAHostThatDiesInARollProtectsItsRole(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(3, "web"), budget: "2"}, func(s site) {
		id := s.start("os patch")
		s.untilDrained("web1")
		s.Change("web3", isDown)
		s.ends(id, runs.Succeeded, "web2 (fewer than half")
		s.only("updated", "web1", gotTheUpdate)
	})
}

func TestANightThatLeavesAllHostsOutRaisesAnAlarm(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(3, "web"), budget: "2"}, func(s site) {
		id := s.start("os patch --at 10m")
		s.Change("web3", isDown)
		s.ends(id, runs.Succeeded, "Nothing was installed")
		s.See(`os patch @web: Nothing was installed.*To catch up.*@leads`)
	})
}

func TestAFailedDownloadWithoutRoomOffersSkip(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(3, "web")}, func(s site) {
		s.Change("web3", isOffline)
		s.ends(s.start("os patch"), runs.Failed, "Nothing was installed", "--skip web3")
	})
}

func TestAHostThatIsAwayOnlyAtTheApprovalGetsItsTurn(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{hosts: crowd.New().Add(3, "web"), budget: "2"}, func(s site) {
		id := s.ask("os patch --at 10m")
		s.Change("web3", isDown)
		s.approve(id)
		s.Sleep(5 * time.Minute)
		s.Change("web3", isUp)
		s.ends(id, runs.Succeeded)
		s.allPatchedBut("")
	})
}

func TestAScheduleLeavesAHostUnderRepairAlone(t *testing.T) {
	with := hourly("web")
	with.budget = "1"
	onSite(t, with, func(s site) {
		s.Change("web1", isUnderRepair)
		s.ends(s.nextScheduled(), runs.Failed, "web1 isn't healthy")
		s.only("updated", "", gotTheUpdate)
		s.breakWeb1() // A person's request includes the host. That doesn't make it the schedule's.
		s.Change("web1", isRepaired)
		s.says(s.Ended(s.nextScheduled(), runs.Failed).Trouble, "A schedule doesn't put it back")
		s.only("drained", "web1", func(h crowd.Host) bool { return h.Drained })
	})
}

func TestARepairThatBeginsDuringARollIsLeftAlone(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(3, "web"), budget: "2"}, func(s site) {
		id := s.start("deploy")
		s.untilDrained("web1")
		s.Change("web3", isUnderRepair)
		s.ends(id, runs.Succeeded, "Left out: web3 (unhealthy)")
	})
}

func TestARollAndARestartOfItsBalancerWaitForEachOther(t *testing.T) {
	sweep.Slow(t)
	for _, order := range [][2]string{{"web", "edge"}, {"edge", "web"}} {
		with := setup{hosts: crowd.New().Add(2, "web").Add(1, "lb"), roll: strings.ReplaceAll(crowd.Roll, "run:", "on: lb1, run:"),
			more: "approval: {effects: [destroy]}\n"}
		onSite(t, with, func(s site) {
			for _, host := range []string{"web1", "lb1"} {
				s.Change(host, func(h *crowd.Host) { h.InstallTakes = 15 * time.Minute })
			}
			second := s.Say(scene.Ann, "os patch --at 2m @"+order[1]).Run
			first := s.Say(scene.Ann, "os patch @"+order[0]).Run
			s.See("waiting for run " + first)
			if ended := s.ends(first, runs.Succeeded).Ended; s.ends(second, runs.Succeeded).Started.Before(ended) {
				s.t.Errorf("@%s has started before @%s had ended", order[1], order[0])
			}
		})
	}
}
