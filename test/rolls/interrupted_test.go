package rolls_test

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"alsbot/als"
	"alsbot/config"
	"alsbot/runs"
)

func pausing(d time.Duration) func(*config.Config) {
	return func(c *config.Config) { c.Clusters[0].Roll.Pause = d }
}

// alsbot dies after every commit that changes a step, and starts again each time.
func TestACrashAtEveryCommitRebootsEachHostOnce(t *testing.T) {
	for _, away := range []time.Duration{0, 2 * time.Minute} {
		onHosts(t, pausing(time.Second), func(t *testing.T, f fleet) {
			id, crashes := f.request("renew"), 0
			stepsOf := func(r runs.Run) string {
				text, _ := json.Marshal(r.Steps)
				return string(r.State) + string(text)
			}
			for ; !f.load(id).State.Final(); crashes++ {
				// The engine is already at work after a start, so the store is frozen from the first commit that this sees.
				before := stepsOf(f.load(id))
				f.DiesWhen(id, func(r runs.Run, _ runs.Approval) bool { return r.State != runs.Awaiting && stepsOf(r) != before })
				if crashes == 0 {
					f.Press("U0BOB", id, true)
				}
				for f.Pass(0); !f.Dead() && !f.load(id).State.Final(); {
					f.Pass(time.Second)
				}
				if f.Dead() {
					f.Away(away)
				}
			}
			f.ends(id, runs.Succeeded)
			f.did(on("web1"), on("web2"), on("web3"))
			if steps := len(f.load(id).Steps); crashes < steps {
				t.Errorf("only %d crashes in %d steps", crashes, steps)
			}
		})
	}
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
			return slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Reboot.State == als.RebootOrdered })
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
		if ans := f.Ask("U0BOB", `freeze --reason "an incident"`); ans.Bad {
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
		f.ends(id, runs.Cancelled, "web1 was told to reboot", "still drained", "web2, web3 are untouched")
		f.Pass(time.Minute)
		f.ends(f.start("retry "+id), runs.Succeeded)
		f.did(on("web1"), on("web2"), on("web3"))
	})
}
