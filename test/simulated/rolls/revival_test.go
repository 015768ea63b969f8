package rolls_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// These tests are about a service that a host loses during the turn of another host.

const (
	lostAfterTurn  = "cron went down on web1 after its turn"
	lostBeforeTurn = "cron failed on web3 while the roll was at work on other hosts"
)

// onEachSide runs a test with a host that has passed when web2 has its turn, and with one that waits. Each loses cron in that turn.
func onEachSide(t *testing.T, change func(*config.Config), test func(f fleet, id, host, failure string)) {
	t.Helper()
	for host, failure := range map[string]string{"web1": lostAfterTurn, "web3": lostBeforeTurn} {
		t.Run(host, func(t *testing.T) {
			onHosts(t, change, func(_ *testing.T, f fleet) {
				id := f.start("os patch")
				f.losesCron(id, host, "web2")
				test(f, id, host, failure)
			})
		})
	}
}

func (f fleet) losesCron(id, host, during string) {
	f.T.Helper()
	f.untilTurnOf(id, during)
	f.must(f.Cluster.StopService(host, "cron"))
}

func (f fleet) untilCronRuns(id, host string) {
	f.T.Helper()
	for ; len(f.Cluster.LostServices(host)) > 0; f.Pass(time.Second) {
		if r := f.load(id); r.State.Final() {
			f.T.Fatalf("the run has ended, and cron wasn't started on %s: %s", host, r.Why())
		}
	}
}

func (f fleet) lacksCron(host string) {
	f.T.Helper()
	if !slices.Contains(f.Cluster.LostServices(host), "cron") {
		f.T.Errorf("cron was started on %s", host)
	}
}

func (f fleet) holdsBack(want bool) {
	f.T.Helper()
	id := f.Run("U0ANN", "status")
	f.ends(id, runs.Succeeded)
	if says := f.load(id).Verdict.Summary; strings.Contains(says, "held back") != want {
		f.T.Errorf("updates should be held back: %t. status says: %s", want, says)
	}
}

func TestALostServiceIsStartedAndTheRollGoesOnAfterFiveMinutes(t *testing.T) {
	sweep.Slow(t)
	onEachSide(t, asInitWrites, func(f fleet, id, host, _ string) {
		f.untilCronRuns(id, host)
		f.Pass(5*time.Minute - 2*time.Second)
		f.patched("web1", "web2")
		if remark := f.load(id).Remark; !strings.Contains(remark, "cron on "+host) {
			f.T.Errorf("the run doesn't say what it waits for: %q", remark)
		}
		f.ends(id, runs.Succeeded, "Started cron, which had stopped on "+host+" during another host's turn")
		f.patched(hosts...)
		f.holdsBack(false)
	})
}

func TestAServiceThatIsLostInTheLastTurnIsStarted(t *testing.T) {
	sweep.Nightly(t)
	onHosts(t, nil, func(t *testing.T, f fleet) {
		id := f.start("os patch")
		f.losesCron(id, "web1", "web3")
		f.must(f.Cluster.StopService("web2", "nginx")) // The health check needs this one.
		f.untilCronRuns(id, "web1")
		f.Away(time.Second)
		f.Pass(4 * time.Minute)
		if r := f.load(id); r.State.Final() {
			t.Fatalf("the run has ended within the five minutes: %s", r.Why())
		}
		f.ends(id, runs.Succeeded, "Started cron and nginx, which had stopped on web1 and web2")
		f.holdsBack(false)
	})
}

func TestTheStartWaitsForTheTurnsAtWorkAndNoOtherBegins(t *testing.T) {
	sweep.Nightly(t)
	busy := filepath.Join(t.TempDir(), "busy-")
	twoAtOnce := func(c *config.Config) {
		c.Clusters[0].Roll = config.Roll{MaxUnavailable: "2",
			Healthy: []config.Step{{Name: "it is ready", Run: []string{"test", "!", "-e", busy + "{NODE}"}, Patience: time.Hour}}}
	}
	enginetest.HostsBubbleOf(t, append(node.Web(), node.Spec{IP: "web4"}), twoAtOnce, func(_ *testing.T, h *enginetest.Rig) {
		f := fleet{Rig: h}
		id := f.start("os patch")
		f.losesCron(id, "web1", "web3")
		f.must(os.WriteFile(busy+"web3", nil, 0o600))
		f.Pass(4 * time.Minute)
		f.lacksCron("web1")
		f.must(os.Remove(busy + "web3"))
		f.untilCronRuns(id, "web1")
		f.Pass(4 * time.Minute)
		f.patched("web1", "web2", "web3")
		f.ends(id, runs.Succeeded, "Started cron")
	})
}

func TestAStartedServiceThatDoesNotLastStopsTheRoll(t *testing.T) {
	sweep.Slow(t)
	onEachSide(t, asInitWrites, func(f fleet, id, host, failure string) {
		f.untilCronRuns(id, host)
		f.Pass(4 * time.Minute)
		f.must(f.Cluster.StopService(host, "cron"))
		f.ends(id, runs.Failed, failure, "Tried one start of cron on "+host)
		f.lacksCron(host)
		f.patched("web1", "web2")
		f.holdsBack(host == "web1")
	})
}

func TestAStartedServiceThatRestartsBetweenTwoLooksStopsTheRoll(t *testing.T) {
	sweep.Nightly(t)
	onEachSide(t, asInitWrites, func(f fleet, id, host, _ string) {
		f.untilCronRuns(id, host)
		f.Pass(3 * time.Minute)
		f.must(f.Cluster.StartService(host, "cron"))
		f.ends(id, runs.Failed, "Tried one start of cron on "+host)
		f.patched("web1", "web2")
	})
}

func TestAStartThatDoesNotHelpStopsTheRoll(t *testing.T) {
	sweep.Slow(t)
	onEachSide(t, asInitWrites, func(f fleet, id, host, failure string) {
		f.Fault("restart@"+host, "cron")
		f.ends(id, runs.Failed, failure, "Tried one start of cron on "+host)
		f.patched("web1", "web2")
	})
}

func TestAServiceThatIsLostTwiceIsStartedOnce(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, asInitWrites, func(_ *testing.T, f fleet) {
		id := f.start("os patch")
		f.losesCron(id, "web1", "web2")
		f.losesCron(id, "web1", "web3")
		f.Away(time.Second)
		f.ends(id, runs.Failed, lostAfterTurn)
		f.lacksCron("web1")
		f.holdsBack(true)
	})
}

func TestAStartInTheHostsOwnTurnCountsAsTheOneStart(t *testing.T) {
	sweep.Nightly(t)
	for host, failure := range map[string]string{"web1": lostAfterTurn, "web3": "cron didn't come back on web3"} {
		t.Run(host, func(t *testing.T) {
			spared := func(c *config.Config) { c.Clusters[0].OS.NeverReboot = []string{host} }
			onHosts(t, spared, func(_ *testing.T, f fleet) {
				f.Fault("update@"+host, "stops=cron")
				id := f.start("os patch")
				f.losesCron(id, host, "web2")
				f.ends(id, runs.Failed, failure)
				f.lacksCron(host)
			})
		})
	}
}

func TestALossBeforeAnyOtherTurnGetsNoStart(t *testing.T) {
	sweep.Nightly(t)
	onHosts(t, pausing(20*time.Minute), func(_ *testing.T, f fleet) {
		id := f.start("os patch")
		f.Pass(10 * time.Minute)
		f.must(f.Cluster.StopService("web1", "cron"))
		f.ends(id, runs.Failed, lostAfterTurn)
		f.lacksCron("web1")
		f.patched("web1")
	})
}

func TestALostServiceInNeverRestartStaysDown(t *testing.T) {
	sweep.Nightly(t)
	onEachSide(t, func(c *config.Config) { c.Clusters[0].OS.NeverRestart = []string{"cron"} }, func(f fleet, id, host, failure string) {
		f.ends(id, runs.Failed, failure)
		f.lacksCron(host)
	})
}

func TestACrashWithinTheFiveMinutesLeadsToNoSecondStart(t *testing.T) {
	sweep.Nightly(t)
	onEachSide(t, asInitWrites, func(f fleet, id, host, failure string) {
		f.untilCronRuns(id, host)
		f.Stop()
		f.must(f.Cluster.StopService(host, "cron"))
		f.Open()
		f.ends(id, runs.Failed, failure)
		f.lacksCron(host)
	})
}

func TestAStartIsOnRecordBeforeItIsSent(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, asInitWrites, func(_ *testing.T, f fleet) {
		id := f.request("os patch")
		f.DiesWhen(id, func(r runs.Run, _ runs.Approval) bool {
			isOnRecord := slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return len(s.Services.Revivals) > 0 })
			if isOnRecord {
				f.lacksCron("web1")
			}
			return isOnRecord
		})
		f.Press("U0BOB", id, true)
		f.losesCron(id, "web1", "web2")
		f.Pass(5 * time.Minute)
		if !f.Dead() {
			f.T.Fatal("no start is on record")
		}
	})
}

func TestTheFiveMinutesOutlastACrashAndAreNoAbsence(t *testing.T) {
	sweep.Nightly(t)
	onEachSide(t, asInitWrites, func(f fleet, id, host, _ string) {
		f.untilCronRuns(id, host)
		f.Pass(4 * time.Minute)
		f.Away(7 * time.Minute)
		f.Pass(4 * time.Minute)
		f.patched("web1", "web2")
		f.ends(id, runs.Succeeded, "Started cron")
	})
}

func TestTheFiveMinutesHideNoLongAbsence(t *testing.T) {
	sweep.Nightly(t)
	onEachSide(t, asInitWrites, func(f fleet, id, host, _ string) {
		f.untilCronRuns(id, host)
		f.Away(time.Hour)
		f.ends(id, runs.Failed, "alsbot was down", "Started cron")
		f.patched("web1", "web2")
		f.holdsBack(false)
	})
}

func TestACancelEndsTheFiveMinutesAndClearsNoUpdate(t *testing.T) {
	sweep.Nightly(t)
	onEachSide(t, asInitWrites, func(f fleet, id, host, _ string) {
		f.untilCronRuns(id, host)
		f.Ask("U0ANN", "cancel "+id)
		f.Pass(30 * time.Second)
		if !f.load(id).State.Final() {
			f.T.Fatal("the run still waits")
		}
		f.ends(id, runs.Cancelled, "Tried one start of cron on "+host)
		f.patched("web1", "web2")
		f.holdsBack(host == "web1")
	})
}
