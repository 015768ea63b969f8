package rolls_test

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
	"alsbot/store"
)

func (f fleet) must(err error) {
	f.T.Helper()
	if err != nil {
		f.T.Fatal(err)
	}
}

func (f fleet) record(host string) (record machine.Record) {
	f.T.Helper()
	f.must(f.Store.View(f.T.Context(), func(tx store.Tx) error {
		all, err := machinestore.Of(tx, "prod")
		record = all[host]
		return err
	}))
	return record
}

// hasItems checks all open items of a host, each as its kind and the run that owes it.
func (f fleet) hasItems(host string, want ...string) {
	f.T.Helper()
	var got []string
	for _, item := range f.record(host).Items {
		text := string(item.Kind)
		if item.Pending {
			text += " by " + item.Run
		}
		if item.Futile {
			text += " in vain"
		}
		got = append(got, text)
	}
	if !slices.Equal(got, want) {
		f.T.Fatalf("%s has the items %q, want %q", host, got, want)
	}
}

func (f fleet) read(command string) {
	f.T.Helper()
	f.Until(f.Run("U0ANN", command), runs.Succeeded)
}

func onlyWeb1(c *config.Config) { c.Clusters[0].Hosts = c.Clusters[0].Hosts[:1] }

func TestAnUnfinishedChangeEndsWithAnAcknowledgementAndALaterHealthyReading(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		f.Fault("boot@web1", "unhealthy")
		id := f.start("renew")
		f.ends(id, runs.Failed)
		left := []string{"drained by " + id, "unfinished by " + id}
		f.Fault("unhealthy@web1", "")
		f.read("status")
		f.hasItems("web1", left...)
		f.Fault("unhealthy@web1", "yes")
		f.Ask("U0ANN", "acknowledge "+id)
		f.read("status")
		f.hasItems("web1", left...)
		f.Fault("unhealthy@web1", "")
		f.read("status")
		f.hasItems("web1", "drained by "+id)
	})
}

func TestARequestBehindARunningRollIgnoresTheHostWhoseTurnItIs(t *testing.T) {
	onHosts(t, pooled, func(t *testing.T, f fleet) {
		f.Fault("boot@web1", "unhealthy")
		id := f.start("os reboot --all --node web1")
		f.Pass(time.Second)
		f.hasItems("web1", "drained by "+id, "unfinished by "+id)
		behind := f.Run("U0ANN", "os reboot --all --node web3")
		f.Until(behind, runs.Awaiting, runs.Failed)
		if progress := f.load(behind).RollProgress(); len(progress) != 1 {
			t.Errorf("the request has the turns %v, want only that of web3", progress)
		}
	})
}

func TestAPersonsRequestSaysThatItPutsADrainedHostBack(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, nil, func(t *testing.T, f fleet) {
		f.must(os.WriteFile(f.Cluster.Path("web1", "/home/broken"), nil, 0o600))
		id := f.start("renew")
		f.ends(id, runs.Failed)
		other := f.request("os reboot --all --node web3")
		if plan := f.load(other).Plan.Whole(); !strings.Contains(plan, "web1 is still drained after `renew` in run "+id) {
			t.Errorf("the request doesn't say that web1 is drained:\n%s", plan)
		}
		f.Press("U0BOB", other, true)
		f.ends(other, runs.Succeeded, "web1 is back in service")
		f.hasItems("web1", "unfinished by "+id) // The other command hasn't done the work of renew.
	})
}

func TestAScheduleTakesNoHostOutWhileAnotherCommandHasOneDrained(t *testing.T) {
	nightly := func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Cron: "0 3 * * *", Command: "os reboot --all"}}
	}
	onHosts(t, nightly, func(t *testing.T, f fleet) {
		f.must(os.WriteFile(f.Cluster.Path("web1", "/home/broken"), nil, 0o600))
		f.ends(f.start("renew"), runs.Failed)
		f.Pass(24 * time.Hour)
		var last string
		f.must(f.Store.View(t.Context(), func(tx store.Tx) error {
			return runs.LatestHeads(tx, "prod", func(r runs.Run) bool {
				last = r.ID
				return r.By.Source != runs.FromSchedule
			})
		}))
		f.ends(last, runs.Failed, "web1 is still drained", "undrain web1")
		f.did(on("web1", "drain", "work"))
	})
}

func TestUpdatesAndRebootsAreOpenUntilAReadingFindsThemGone(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, onlyWeb1, func(t *testing.T, f fleet) {
		f.read("os status")
		f.hasItems("web1", "updates")
		f.ends(f.start("os patch --no-reboot"), runs.Succeeded)
		f.hasItems("web1", "reboot", "old_code")
		if item, _ := f.record("web1").Find(machine.NeedsReboot); item.BootID == "" || !slices.Equal(item.Subjects, []string{"libc6"}) {
			t.Errorf("the item lacks its boot ID or its reason: %+v", item)
		}
		f.must(os.Remove(f.Cluster.Path("web1", "/var/run/reboot-required")))
		f.must(f.Cluster.StartService("web1", "dbus"))
		f.ends(f.Run("U0ANN", "os reboot"), runs.Succeeded, "Nothing to do")
		f.hasItems("web1")
	})
}

func TestARebootThatDidNotHelpIsNotRepeated(t *testing.T) {
	sweep.Slow(t)
	running, err := exec.CommandContext(t.Context(), "uname", "-r").Output()
	if err != nil {
		t.Fatal(err)
	}
	onHosts(t, onlyWeb1, func(_ *testing.T, f fleet) {
		// The node boots its old kernel whatever /boot has.
		newer := "9" + strings.TrimSpace(string(running))
		kernel := node.Package{Name: "linux-image", Installed: newer, Candidate: newer}
		f.must(os.WriteFile(f.Cluster.Path("web1", "/boot/vmlinuz-"+newer), nil, 0o600))
		f.must(f.Cluster.SetPackages("web1", []node.Package{kernel}))
		f.ends(f.start("os reboot"), runs.Succeeded, "Rebooted web1", "still asks for a reboot")
		f.hasItems("web1", "reboot in vain")
		f.ends(f.Run("U0ANN", "os reboot"), runs.Succeeded, "Nothing to do", "A reboot is still due on web1, but the last one didn't help")
		f.ends(f.Run("U0ANN", "os patch"), runs.Succeeded, "Nothing to do", "the last one didn't help")

		f.must(f.Cluster.SetPackages("web1", []node.Package{kernel, {Name: "curl", Installed: "1", Candidate: "2", Security: true}}))
		f.ends(f.start("os patch"), runs.Succeeded, "Installed curl", "No node was rebooted")
		libc := node.Package{Name: "libc6", Installed: "1", Candidate: "2", Security: true, Reboot: true}
		f.must(f.Cluster.SetPackages("web1", []node.Package{kernel, libc}))
		f.ends(f.start("os patch"), runs.Succeeded, "Installed libc6", "Rebooted web1")
		f.hasItems("web1", "reboot in vain")
	})
}

func TestARetryThatCannotBringItsHostBackFails(t *testing.T) {
	onHosts(t, onlyWeb1, func(_ *testing.T, f fleet) {
		f.Fault("boot@web1", "unhealthy")
		id := f.start("renew")
		f.ends(id, runs.Failed)
		f.Config.Procedures[0].Roll = false
		f.Restart()
		f.ends(f.Run("U0ANN", "retry "+id), runs.Failed, "web1 is still drained or unfinished")
	})
}
