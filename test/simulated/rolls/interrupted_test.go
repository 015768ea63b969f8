package rolls_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

func pausing(d time.Duration) func(*config.Config) {
	return func(c *config.Config) { c.Clusters[0].Roll.Pause = d }
}

// approveAndCrashAtEveryStage has alsbot die at each commit that brings a step to a new stage. alsbot returns at once, or when a
// reboot is over.
func (f fleet) approveAndCrashAtEveryStage(id string) (crashes int) {
	stages := func(r runs.Run) (text string) {
		for _, s := range r.Steps {
			text += fmt.Sprint(s.Sent, s.Begun, s.Reboot.State, s.Ended.IsZero(), s.Services.Started)
		}
		return text
	}
	fatal := map[string]bool{}
	isNew := func(r runs.Run, _ runs.Approval) bool { return r.State == runs.Running && !fatal[stages(r)] }
	f.DiesWhen(id, isNew)
	f.Press("U0BOB", id, true)
	for f.Pass(0); !f.load(id).State.Final(); f.Pass(0) {
		if !f.Dead() {
			f.Pass(time.Second)
			continue
		}
		r := f.load(id)
		f.Stop()
		fatal[stages(r)] = true
		f.Pass(time.Duration(len(fatal)%3/2) * time.Minute)
		f.OpenMortal(id, isNew)
	}
	return len(fatal)
}

func TestACrashAtEveryCommitRebootsEachHostOnce(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, pausing(time.Second), func(t *testing.T, f fleet) {
		id := f.request("renew")
		crashes := f.approveAndCrashAtEveryStage(id)
		f.ends(id, runs.Succeeded)
		f.did(on("web1"), on("web2"), on("web3"))
		if steps := len(f.load(id).Steps); crashes < 2*steps {
			t.Errorf("only %d crashes in %d steps", crashes, steps)
		}
	})
}

func TestALongPauseIsNoAbsence(t *testing.T) {
	onHosts(t, pausing(time.Hour), func(_ *testing.T, f fleet) {
		id := f.start("renew")
		f.Pass(5 * time.Minute)
		f.Away(30 * time.Minute)
		f.ends(id, runs.Succeeded)
	})
}

func TestALongRebootIsNoAbsence(t *testing.T) {
	onHosts(t, func(c *config.Config) { c.Procedures[0].Steps[1].Patience = time.Hour }, func(_ *testing.T, f fleet) {
		f.Fault("boot@web1", "never")
		id := f.start("renew")
		f.Pass(20 * time.Minute)
		f.Away(time.Minute)
		f.Fault("down@web1", "")
		f.ends(id, runs.Succeeded)
	})
}

func TestAfterALongAbsenceTheHostIsUndrainedAndNoOtherFollows(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		id := f.start("renew")
		f.Pass(10 * time.Second)
		f.Away(time.Hour)
		f.ends(id, runs.Failed, "alsbot was down", "web1 is done")
		f.did(on("web1"))
	})
}

func TestAnOrderIsNotSentAfterALongAbsence(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		id := f.request("renew")
		f.DiesWhen(id, func(r runs.Run, _ runs.Approval) bool {
			return slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Reboot.State == turn.Ordered })
		})
		f.Press("U0BOB", id, true)
		f.Away(time.Hour)
		f.ends(id, runs.Failed, "wasn't sent in time", "web1 wasn't rebooted")
		f.did(on("web1", "drain", "work"))
	})
}

func TestAFreezeStopsTheRollBetweenTwoHosts(t *testing.T) {
	onHosts(t, nil, func(t *testing.T, f fleet) {
		id := f.start("renew")
		f.Pass(10 * time.Second)
		if ans := f.Ask("U0ANN", `freeze --until "in 2h" --reason "an incident"`); ans.Bad {
			t.Fatal(ans.Text)
		}
		f.ends(id, runs.Failed, "The roll stopped before web2", "frozen")
		f.did(on("web1"))
	})
}

func TestACancelSaysHowTheHostWasLeft(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		id := f.start("renew")
		f.Pass(30 * time.Second)
		f.Ask("U0ANN", "cancel "+id)
		f.ends(id, runs.Cancelled, "web1 was told to reboot", "still drained", "web2 and web3 are untouched")
		f.Pass(time.Minute)
		f.ends(f.start("retry "+id), runs.Succeeded)
		f.did(on("web1"), on("web2"), on("web3"))
	})
}
