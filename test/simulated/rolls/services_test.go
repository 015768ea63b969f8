package rolls_test

import (
	"slices"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// asInitWrites takes the drain steps and the health check away.
func asInitWrites(c *config.Config) { c.Clusters[0].Roll = config.Roll{} }

// patched checks which hosts have the update of openssl, according to the simulator.
func (f fleet) patched(want ...string) {
	f.T.Helper()
	got := slices.DeleteFunc(f.Config.Clusters[0].HostNames(), func(host string) bool {
		packages, err := f.Cluster.Packages(host)
		f.must(err)
		return slices.ContainsFunc(packages, func(p node.Package) bool { return p.Name == "openssl" && p.Installed != p.Candidate })
	})
	if !slices.Equal(got, want) {
		f.T.Fatalf("%q have the update, want %q", got, want)
	}
}

// untilTurnOf lets time pass until a host is in its turn.
func (f fleet) untilTurnOf(id, host string) {
	f.T.Helper()
	for r := f.load(id); !slices.Contains(roll.NodesIn(turn.Begun, r.RollProgress()), host); r = f.load(id) {
		if r.State.Final() {
			f.T.Fatalf("the run has ended, and %s wasn't seen in its turn: %s", host, r.Why())
		}
		f.Pass(time.Second)
	}
}

func TestOnlyTheFirstHostOfAVersionIsObserved(t *testing.T) {
	sweep.Nightly(t)
	onHosts(t, asInitWrites, func(t *testing.T, f fleet) {
		observed := func(command string) (hosts []string) {
			id := f.start(command)
			f.ends(id, runs.Succeeded)
			for _, s := range f.load(id).Steps {
				if s.Services.Observed {
					hosts = append(hosts, s.Step.Node)
				}
			}
			return hosts
		}
		if hosts := observed("os patch curl --node web1"); len(hosts) > 0 {
			t.Errorf("no service has restarted, and %q were observed", hosts)
		}
		if hosts := observed("os patch curl openssl"); !slices.Equal(hosts, []string{"web1", "web2"}) {
			t.Errorf("web1 is the first with openssl and web2 with curl, and %q were observed", hosts)
		}
	})
}

func TestNoRetryTakesACrashLoopForNormal(t *testing.T) {
	sweep.Nightly(t)
	onHosts(t, asInitWrites, func(_ *testing.T, f fleet) {
		f.Fault("update", "loops=cron")
		id := f.start("os patch")
		f.ends(id, runs.Failed, "cron keeps crashing on web1")
		f.Away(24 * time.Hour)
		f.ends(f.start("retry "+id), runs.Failed, "cron keeps crashing on web1")
		f.ends(f.start("os patch --all --node web2"), runs.Failed, "cron keeps crashing on web1")
		f.patched("web1")
	})
}

func TestTheSecondNightStopsAtTheFirstNightsFailedHost(t *testing.T) {
	sweep.Nightly(t)
	nightly := func(c *config.Config) {
		asInitWrites(c)
		c.Clusters[0].Roll.MaxUnavailable = "2"
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: c.Clusters[0].Name, Cron: "0 3 * * *", Command: "os patch"}}
	}
	onHosts(t, nightly, func(_ *testing.T, f fleet) {
		f.Fault("update", "breaks=cron")
		f.Pass(48 * time.Hour)
		f.patched("web1")
		f.Fault("update", "")
		f.must(f.Cluster.StartService("web1", "cron"))
		f.Pass(24 * time.Hour) // No watch reads web1 by day, so this night is the first to see cron run.
		f.patched("web1")
		f.Pass(24 * time.Hour)
		f.patched("web1", "web2", "web3")
	})
}

func TestAServiceThatDiesAfterItsTurnFailsTheRoll(t *testing.T) {
	sweep.Slow(t)
	for during, patched := range map[string][]string{"web2": {"web1", "web2"}, "web3": {"web1", "web2", "web3"}} {
		t.Run("during the turn of "+during, func(t *testing.T) {
			onHosts(t, asInitWrites, func(_ *testing.T, f fleet) {
				id := f.start("os patch")
				f.untilTurnOf(id, during)
				f.Fault("unhealthy@web1", "yes")
				f.ends(id, runs.Failed, "nginx went down on web1 after its turn", "restart nginx.service --node web1")
				f.ends(f.Run("U0ANN", "retry "+id), runs.Failed, "nginx didn't come back")
				f.patched(patched...)
				f.Fault("unhealthy@web1", "")
				f.ends(f.start("retry "+id), runs.Succeeded)
				f.hasItems("web1")
			})
		})
	}
}

func TestAServiceThatDiesAfterItsTurnMakesTheUpdateSuspect(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, asInitWrites, func(_ *testing.T, f fleet) {
		id := f.start("os patch --node web1,web2")
		f.untilTurnOf(id, "web2")
		f.Fault("unhealthy@web1", "yes")
		f.ends(id, runs.Failed, "nginx went down on web1 after its turn")
		f.ends(f.Run("U0ANN", "status"), runs.Succeeded, "Updates that are held back")
	})
}

func TestARefusedRebootLeavesNoServiceStopped(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, asInitWrites, func(t *testing.T, f fleet) {
		f.Fault("update", "stops=cron")
		f.Fault("exit", "1:shutdown -r now")
		f.ends(f.start("os patch"), runs.Failed, "web1 refused or failed to reboot", "Started cron")
		if lost := f.Cluster.LostServices("web1"); len(lost) > 0 {
			t.Errorf("web1 lacks %q", lost)
		}
	})
}

func TestTheFailedHostIsTheFirstToGetACorrectedVersion(t *testing.T) {
	sweep.Nightly(t)
	onlyChecked := func(c *config.Config) {
		c.Clusters[0].Roll = config.Roll{Healthy: c.Clusters[0].Roll.Healthy, MaxUnavailable: "2"}
	}
	onHosts(t, onlyChecked, func(_ *testing.T, f fleet) {
		f.Fault("update", "breaks=nginx")
		f.ends(f.start("os patch openssl"), runs.Failed, "nginx didn't come back on web1")
		f.ends(f.start("os patch"), runs.Failed, "nginx didn't come back on web1")
		f.patched("web1")
		f.Fault("update", "")
		f.must(f.Cluster.SetPackages("web1", []node.Package{{Name: "openssl", Installed: "2", Candidate: "3", Security: true}}))
		f.ends(f.start("os patch"), runs.Succeeded, "Started nginx")
	})
}

func TestIgnoredServicesStopNothing(t *testing.T) {
	sweep.Nightly(t)
	for _, entry := range []string{"cr?n", "*"} {
		t.Run(entry, func(t *testing.T) {
			onHosts(t, func(c *config.Config) { c.Clusters[0].Roll.Ignore = []string{entry} }, func(t *testing.T, f fleet) {
				f.Fault("update", "stops=cron")
				f.ends(f.start("os patch openssl"), runs.Succeeded)
				if len(f.Cluster.LostServices("web3")) == 0 {
					t.Error("cron was started")
				}
				f.ends(f.start("restart cron"), runs.Succeeded, "Restarted cron")
			})
		})
	}
}

func TestACrashAtEveryCommitKeepsTheBaseline(t *testing.T) {
	sweep.Nightly(t)
	onHosts(t, asInitWrites, func(_ *testing.T, f fleet) {
		f.Fault("update", "breaks=cron")
		id := f.request("os patch")
		f.approveAndCrashAtEveryStage(id)
		f.ends(id, runs.Failed, "cron didn't come back on web1")
		f.patched("web1")
	})
}
