package rolls_test

import (
	"slices"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
)

// diesAt approves `renew`, and stops alsbot at the first commit after which a step is as described.
func (f fleet) diesAt(is func(runs.StepRecord) bool) (id string) {
	f.T.Helper()
	id = f.request("renew")
	f.DiesWhen(id, func(r runs.Run, _ runs.Approval) bool { return slices.ContainsFunc(r.Steps, is) })
	f.Press("U0BOB", id, true)
	for end := time.Now().Add(time.Hour); !f.Dead(); f.Pass(time.Second) {
		if time.Now().After(end) {
			f.T.Fatal("the moment at which alsbot was to die has not come")
		}
	}
	f.Stop()
	return id
}

// clearsWeb2 reports whether a step has found that web2 may leave service.
func clearsWeb2(s runs.StepRecord) bool {
	return s.Step.Turn.Node == "web2" && s.Step.Turn.Phase == turn.Others && s.Exit != nil
}

func TestAfterARestartTheOtherHostsAreCheckedAgain(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		id := f.diesAt(clearsWeb2)
		f.Fault("unhealthy@web3", "yes")
		f.Open()
		f.ends(id, runs.Failed, "The roll stopped before web2: web3 isn't healthy")
		f.did(on("web1"))
	})
}

func TestAfterARestartTheFreezesAreCheckedAgain(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		id := f.diesAt(clearsWeb2)
		f.Config.Freezes = []config.Freeze{{From: "01-01", To: "01-10", Reason: "audit"}}
		f.Open()
		f.ends(id, runs.Failed, "The roll stopped before web2", "frozen")
		f.did(on("web1"))
	})
}

func TestAHostThatJoinsNeverRebootDuringARollIsSpared(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		id := f.diesAt(clearsWeb2)
		f.Config.Clusters[0].OS.NeverReboot = []string{"web2"}
		f.Open()
		f.ends(id, runs.Succeeded, "web2 needs a reboot by hand, because os.never_reboot lists it")
		f.did(on("web1"), on("web2", "drain", "work", "undrain"), on("web3"))
	})
}

func TestAnOrderThatIsOnlyStoredIsNotSentToAHostInNeverReboot(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		id := f.diesAt(func(s runs.StepRecord) bool { return s.Reboot.State == turn.Ordered })
		f.Config.Clusters[0].OS.NeverReboot = []string{"web1"}
		f.Open()
		f.ends(id, runs.Failed, "os.never_reboot now lists", "web1 wasn't rebooted")
		f.did(on("web1", "drain", "work"))
	})
}
