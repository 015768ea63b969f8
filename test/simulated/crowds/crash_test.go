package crowds

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"alsbot/executor"
	"alsbot/internal/runs"
	"alsbot/sim/crowd"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// trap catches alsbot in the middle of sending a command: just before the host gets it, or just after the host has begun it.
// alsbot stays there until it is stopped, so its store says "sent" and nothing more.
type trap struct {
	*crowd.Crowd
	countdown atomic.Int64 // The command that brings this to 0 is caught.
	after     atomic.Bool
	sprung    atomic.Bool
}

func (t *trap) Run(ctx context.Context, target executor.Target, c executor.Command, sink executor.Sink) (executor.Exit, error) {
	if t.countdown.Add(-1) != 0 {
		return t.Crowd.Run(ctx, target, c, sink)
	}
	if t.after.Load() {
		_, _ = t.Crowd.Run(ctx, target, c, deaf{sink}) // The sink ends the call.
	}
	t.sprung.Store(true)
	<-ctx.Done()
	return executor.Exit{}, ctx.Err()
}

// deaf is a sink that doesn't pass on the start of a command.
type deaf struct{ executor.Sink }

func (deaf) Started() error { return context.Canceled }

func TestCrashesNeitherExceedTheBudgetNorRepeatAnything(t *testing.T) {
	sweep.Slow(t)
	seeds := make([]uint64, 12)
	for i := range seeds {
		seeds[i] = uint64(i)
	}
	for _, seed := range sweep.Sample(t, sweep.Size{Quick: 2, Full: 2}, seeds) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 0))
			// Odd seeds have a run that is stored in parts, and a delegate.
			with := setup{hosts: crowd.New().Add(8, "web"), budget: "3"}
			if seed%2 == 1 {
				with = setup{hosts: crowd.New().Add(12, "web").Add(1, "lb"), budget: "3", roll: through("lb1")}
			}
			caught := &trap{Crowd: with.hosts}
			with.between = func(*crowd.Crowd) executor.Runner { return caught }
			onSite(t, with, func(s site) {
				id := s.start("os patch")
				crashes := 0
				for ; !s.Run(id).State.Final(); crashes++ {
					for life := random.IntN(60); life > 0 && !caught.sprung.Load(); life-- {
						s.Sleep(time.Second)
					}
					s.Stop()
					caught.sprung.Store(false)
					caught.countdown.Store(2 + random.Int64N(8))
					caught.after.Store(random.IntN(2) == 0)
					s.Sleep(time.Duration(random.IntN(20)) * time.Second)
					s.Start()
				}
				s.ends(id, runs.Succeeded)
				s.only("not patched and rebooted once", "", func(h crowd.Host) bool {
					return h.Name != "lb1" && (h.Downloads != 1 || h.Installs != 1 || h.Reboots != 1 || h.Drained)
				})
				if account := s.Account(); account.MostOut > 3 || account.MostDrains != 1 || crashes < 8 {
					t.Errorf("after %d crashes, %d hosts were out at once, and %d drains ran on one", crashes, account.MostOut, account.MostDrains)
				}
				s.VerifyAudit()
			})
		})
	}
}

func TestAfterALongAbsenceNoTurnBeginsAndEveryDrainedHostIsShown(t *testing.T) {
	sweep.Nightly(t)
	onSite(t, setup{budget: "3"}, func(s site) {
		id := s.start("os patch")
		s.untilDrained("web4")
		s.Sleep(5 * time.Second)
		s.Stop()
		s.Sleep(time.Hour)
		s.Start()
		s.ends(id, runs.Failed, "alsbot was down", "web2, web3 and web4 weren't rebooted and are still drained")
		s.only("touched", "web1 web2 web3 web4", func(h crowd.Host) bool { return h.Installs > 0 })
		s.ends(s.ask("status"), runs.Succeeded, "3 of 40 hosts need you", "drained ⚠️ web3", "drained ⚠️ web4",
			"drained ✅ each of 36 hosts", "are held back")
		s.ends(s.start("retry "+id), runs.Succeeded)
		s.allPatchedBut("")
		s.mostOut(3)
	})
}

func TestAHostThatLosesItsPowerInItsTurnHoldsUpNewTurns(t *testing.T) {
	sweep.Nightly(t)
	onSite(t, setup{budget: "4"}, func(s site) {
		id := s.start("os patch")
		s.untilDrained("web5")
		s.Sleep(5 * time.Second)
		s.CutPower("web3")
		s.CutPower("web4")
		s.Sleep(15 * time.Minute)
		s.says(s.message(scene.Prod, id), "⚠️ web3 and web4: install the packages, held up (drained)", "web1, web2 and web5: done")
		s.only("touched", "web1 web2 web3 web4 web5", func(h crowd.Host) bool { return h.Installs > 0 || h.Drained })

		s.says(s.Say(scene.Ann, "acknowledge "+id).Text+s.Transcript(), "Its command may still run on web3")
		s.ends(id, runs.Lost, "on web3 finished", "The outcome on web4 is unknown too")
		s.Change("web3", isUp)
		s.Change("web4", isUp)
		s.Sleep(30 * time.Minute)
		s.says(s.Transcript(), "no longer runs on web3", "no longer runs on web4")
		s.ends(s.ask("status"), runs.Succeeded, "2 of 40 hosts need you", "still drained ⚠️ web4",
			"still drained ✅ each of 38 hosts", "are held back")
	})
}

func TestAnUnknownOutcomeLetsTheOtherTurnsFinish(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{budget: "4"}, func(s site) {
		id := s.start("os patch")
		s.untilDrained("web5")
		s.Sleep(5 * time.Second)
		s.CutPower("web3")
		s.Sleep(time.Second)
		s.Change("web3", isUp)
		s.ends(id, runs.Lost, "on web3 finished")
		s.only("rebooted", "web1 web2 web4 web5", func(h crowd.Host) bool { return h.Reboots == 1 })
		s.only("still drained", "web3", func(h crowd.Host) bool { return h.Drained })
	})
}
