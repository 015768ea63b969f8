package rolls_test

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// runsOld checks which services of a host run a replaced library, according to the simulator.
func (f fleet) runsOld(host string, want ...string) {
	f.T.Helper()
	old, err := f.Cluster.OldCode(host)
	f.must(err)
	if got := slices.Sorted(maps.Keys(old)); !slices.Equal(got, want) {
		f.T.Fatalf("old code runs in %q on %s, want %q", got, host, want)
	}
}

// updatedByOthers leaves hosts without a waiting update, and with the library of one package replaced.
func (f fleet) updatedByOthers(name string, hosts ...string) {
	f.T.Helper()
	for _, host := range f.Config.Clusters[0].HostNames() {
		f.must(f.Cluster.SetPackages(host, []node.Package{{Name: name, Installed: "2", Candidate: "2"}}))
	}
	for _, host := range hosts {
		f.must(f.Cluster.ReplaceLibrary(host, name))
	}
}

func TestServicesOnOldCodeAreRestartedInTheirHostsTurn(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, nil, func(t *testing.T, f fleet) {
		f.updatedByOthers("openssl", "web2")
		status := f.Run("U0ANN", "os status")
		f.ends(status, runs.Succeeded, "Old code still runs in nginx and ssh on web2", "os patch")
		if !f.load(status).Verdict.Concern {
			t.Error("os status is green")
		}
		f.hasItems("web2", "old_code")
		f.ends(f.Run("U0ANN", "os patch openssl"), runs.Succeeded, "Nothing to do", "Old code still runs in nginx and ssh on web2")
		id := f.start("os patch")
		f.ends(id, runs.Succeeded, "Restarted nginx and ssh on web2", "No node was rebooted")
		if r := f.load(id); r.Verdict.Concern || !strings.Contains(r.Plan.Brief.Risk, "Services that run old code restart") {
			t.Errorf("the request says %q, and the verdict is %+v", r.Plan.Brief.Risk, r.Verdict)
		}
		f.did(on("web2", "drain", "undrain"))
		f.runsOld("web2")
		f.hasItems("web2")
	})
}

func TestNamedPackagesRestartOnlyWhatTheyHaveMadeStale(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, onlyWeb1, func(_ *testing.T, f fleet) {
		f.must(f.Cluster.ReplaceLibrary("web1", "libc6"))
		f.ends(f.start("os patch openssl"), runs.Succeeded, "Restarted nginx and ssh on web1", "No node was rebooted",
			"Old code still runs in cron, dbus and systemd on web1")
		f.runsOld("web1", "cron", "dbus", "systemd")
	})
}

func TestAServiceThatIsUnsafeToRestartNeedsAReboot(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, onlyWeb1, func(_ *testing.T, f fleet) {
		f.updatedByOthers("libc6", "web1")
		f.ends(f.start("os patch --no-reboot"), runs.Succeeded, "Restarted cron, nginx", "web1 needs a reboot",
			"Old code still runs in dbus on web1: only a reboot is safe")
		f.runsOld("web1", "dbus")
		f.hasItems("web1", "reboot", "old_code")
		f.ends(f.start("os patch"), runs.Succeeded, "Rebooted web1")
		f.runsOld("web1")
		f.hasItems("web1")
	})
}

func TestNeverRestartHoldsUnderEveryNameAndCausesNoReboot(t *testing.T) {
	sweep.Slow(t)
	limit := func(c *config.Config) {
		c.Clusters[0].OS = config.OS{NeverRestart: []string{"db*"}, Exclude: []string{"cron"}}
		addCanary(c).OS.NeverRestart = []string{"nginx.service"}
	}
	onHosts(t, limit, func(t *testing.T, f fleet) {
		f.updatedByOthers("libc6", "web2")
		f.ends(f.start("os patch @prod"), runs.Succeeded, "Restarted ssh and systemd on web2", "No node was rebooted",
			"Old code still runs in cron, dbus and nginx on web2")
		f.runsOld("web2", "cron", "dbus", "nginx")
		if item, _ := f.record("web2").Find(machine.OldCode); item.Remedy != machine.ByPerson {
			t.Errorf("the item is %+v", item)
		}
		again := f.Run("U0ANN", "os patch @prod")
		f.ends(again, runs.Succeeded, "Nothing to do", "Old code still runs in")
		if !f.load(again).Verdict.Concern {
			t.Error("nothing to do is green")
		}
	})
}

// The health check asks only for nginx, so only the restart itself can notice that cron is down.
func TestAServiceThatDoesNotComeBackStopsTheRollUntilItIsRepaired(t *testing.T) {
	sweep.Nightly(t)
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		f.updatedByOthers("libc6", "web1", "web2")
		f.Fault("restart@web1", "cron")
		id := f.start("os patch --no-reboot")
		f.ends(id, runs.Failed, "cron didn't come back on web1", "still drained", "web2 is untouched", "retry "+id)
		refused := f.Run("U0ANN", "retry "+id)
		f.ends(refused, runs.Failed, "cron didn't come back on web1")
		f.did(on("web1", "drain"))
		f.must(f.Cluster.StartService("web1", "cron"))
		f.ends(f.start("retry "+refused), runs.Succeeded, "web1 is back in service")
		f.did(on("web1", "drain", "undrain"), on("web2", "drain", "undrain"))
		f.runsOld("web2", "dbus")
	})
}

func TestProcessesThatCannotBeReadCloseNoItem(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, onlyWeb1, func(t *testing.T, f fleet) {
		f.updatedByOthers("openssl", "web1")
		f.read("os status")
		f.must(os.Remove(f.Cluster.Path("web1", "/proc/1/maps")))
		id := f.Run("U0ANN", "os status")
		f.ends(id, runs.Succeeded, "It is unknown whether old code runs on web1")
		if !f.load(id).Verdict.Concern {
			t.Error("os status is green")
		}
		f.hasItems("web1", "old_code")
	})
}
