package sequences

import (
	"os"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/text/when"
	"alsbot/sim/bubble"
	"alsbot/sim/direct"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// planOnCommandLine is planNight for a script on the alsbot host, which sends one command right after the other.
func planOnCommandLine(b *bubble.Bubble, commands ...string) (ids []string) {
	for _, command := range commands {
		ids = append(ids, b.Do(command+` --at "`+when.Full(night)+`"`).Run)
		b.Sleep(10 * time.Millisecond)
	}
	return ids
}

func katoRan(t *testing.T, cluster *direct.Cluster, want int, words ...string) {
	t.Helper()
	calls, err := cluster.Called(words...)
	must(t, err)
	if len(calls) != want {
		t.Errorf("kato %s was called %d times, want %d", strings.Join(words, " "), len(calls), want)
	}
}

func TestAPatchThatIsApprovedLateStillNeedsItsBackup(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		must(t, b.Nodes.Fault("export", "truncated"))
		ids := planOnCommandLine(b, "export cluster @prod", "patch install @prod")
		b.SleepUntil(night)
		b.See(`waiting for the approval of run ` + ids[1])
		b.Press(scene.Bob, "Approve", ids[1])
		matches(t, b.Ended(ids[1], runs.Void).Trouble, "came before it")
		katoRan(t, b.Nodes, 0, "patch", "install")
	})
}

func TestABackupThatIsCancelledWhileItRunsStopsThePatch(t *testing.T) {
	sweep.Slow(t)
	withBoth(t, "approval: {effects: [destroy]}", func(t *testing.T, b *bubble.Bubble) {
		b.Nodes.Takes(10*time.Minute, "data", "export")
		ids := planOnCommandLine(b, "export cluster @prod", "patch install @prod")
		b.SleepUntil(night.Add(5 * time.Minute))
		b.See(`export cluster[^\n]*@prod  running.*step 2/\d+.{1,5}export on`)
		b.Do("cancel " + ids[0])
		b.Ended(ids[0], runs.Cancelled)
		matches(t, b.Ended(ids[1], runs.Void).Trouble, "came before it and was cancelled")
		katoRan(t, b.Nodes, 0, "patch", "install")
	})
}

func TestAClusterOfAGroupIsNotPatchedAfterItsBackupFailed(t *testing.T) {
	sweep.Slow(t)
	withBoth(t, "approval: {effects: [destroy]}", func(t *testing.T, b *bubble.Bubble) {
		must(t, b.Fresh.Fault("export", "truncated"))
		planOnCommandLine(b, "export cluster @both", "patch install @both")
		b.SleepUntil(night.Add(time.Hour))
		for _, r := range b.Runs() {
			if !r.State.Final() {
				t.Errorf("%s is still %s", r.Text, r.State)
			}
		}
		b.Ended(runOn(t, b, "export cluster", "fresh").ID, runs.Failed)
		katoRan(t, b.Fresh, 1, "data", "export")
		katoRan(t, b.Fresh, 0, "patch", "install")
	})
}

// Bob always approves the newest request. Each cluster still gets the commands in the order in which they were typed.
func TestANightThatStopsAndStartsARoleLeavesItRunning(t *testing.T) {
	sweep.Slow(t)
	withBoth(t, "", func(t *testing.T, b *bubble.Bubble) {
		ids := planOnCommandLine(b, "stop mysql @both", "start mysql @both")
		decide(t, b, ids[1], 0, "Approve")
		decide(t, b, ids[0], 0, "Approve")
		b.SleepUntil(night.Add(time.Minute))
		decide(t, b, ids[0], 1, "Approve")
		approveAll(t, b, 5*time.Minute)
		b.Ended(ids[0], runs.Succeeded)
		b.Ended(ids[1], runs.Succeeded)
		for _, cluster := range []string{"@prod", "@fresh"} {
			matches(t, b.Ended(b.Do("status "+cluster).Run, runs.Succeeded).Verdict.Summary, `All \d+ roles on \d nodes are running`)
		}
	})
}

func TestAScheduledPatchDoesNotStartAfterTheBackupOfItsTimeFailed(t *testing.T) {
	sweep.Slow(t)
	config := bubble.Config{More: `schedules:
  - {name: backup, cluster: prod, cron: "20 9 * * *", command: export cluster}
  - {name: patches, cluster: prod, cron: "20 9 * * *", command: patch install}`}
	bubble.Test(t, bubble.Options{Config: config}, func(t *testing.T, b *bubble.Bubble) {
		must(t, b.Nodes.Fault("export", "truncated"))
		b.SleepUntil(night.Add(time.Minute))
		b.Ended(runOn(t, b, "export cluster", "prod").ID, runs.Failed)
		matches(t, b.Ended(runOn(t, b, "patch install", "prod").ID, runs.Void).Trouble, "came before it")
		katoRan(t, b.Nodes, 0, "patch", "install")
	})
}

// one_at_a_time is the default here. Otherwise one bad update would take a host out of every cluster at once, with nobody watching.
func TestAScheduledRollOnAGroupStopsAtTheFirstFailure(t *testing.T) {
	sweep.Slow(t)
	const roll = `roll: {drain: [{name: leave, run: [touch, draining]}], undrain: [{name: join, run: [rm, -f, draining]}],
       healthy: [{name: nginx runs, run: [systemctl, is-active, nginx], patience: 5s}]}`
	bubble.Test(t, bubble.Options{Nodes: node.Options{Hosts: true}}, func(t *testing.T, b *bubble.Bubble) {
		config := trio(b, map[string]string{"eu": roll, "us": roll}, "us", "eu")
		config.More = strings.Replace(config.More, "[us, eu]", "[eu, us]", 1) // The order of the group counts, not that of the clusters.
		config.More += "\n" + `schedules: [{name: nightly, cluster: trio, cron: "20 9 * * *", command: os patch}]`
		b.Reload(config)
		must(t, b.Web.Fault("boot@web1", "unhealthy"))
		must(t, b.Web.Fault("boot@web2", "unhealthy"))
		b.SleepUntil(night.Add(time.Hour))
		b.Ended(runOn(t, b, "os patch", "eu").ID, runs.Failed)
		for host, want := range map[string]bool{"web1": true, "web2": false} {
			if _, err := os.Stat(b.Web.Path(host, "/home/deploy/draining")); (err == nil) != want {
				t.Errorf("%s is drained: %t, want %t", host, err == nil, want)
			}
		}
	})
}

// withSlowStop plays a night that stops mysql and starts it again. It returns while the stop is at work, which takes 9 minutes.
func withSlowStop(t *testing.T, cluster string, test func(t *testing.T, b *bubble.Bubble, start string)) {
	config := bubble.Config{Cluster: cluster, More: "approval: {effects: [destroy]}"}
	bubble.Test(t, bubble.Options{Config: config}, func(t *testing.T, b *bubble.Bubble) {
		b.Nodes.Takes(9*time.Minute, "stop")
		ids := planOnCommandLine(b, "stop mysql @prod", "start mysql @prod")
		b.SleepUntil(night.Add(time.Minute))
		test(t, b, ids[1])
	})
}

func TestANightEndsWithItsStartAfterItsWindow(t *testing.T) {
	withSlowStop(t, `windows: ["09:00-09:25"]`, func(t *testing.T, b *bubble.Bubble, start string) {
		b.Sleep(time.Hour)
		if r := b.Ended(start, runs.Succeeded); r.Started.Before(night.Add(5 * time.Minute)) {
			t.Errorf("the start began at %s, within the window", r.Started)
		}
	})
}

func TestAFreezeInANightSaysHowToBringTheClusterBack(t *testing.T) {
	withSlowStop(t, "", func(t *testing.T, b *bubble.Bubble, start string) {
		b.Do("freeze --until Sunday --reason audit @prod")
		b.Sleep(time.Hour)
		b.See(`didn't start: @prod is frozen.*@prod is down, because run \w+ \(stop mysql.*unfreeze @prod.*start mysql @prod.*@leads`)
		for _, command := range b.Ended(start, runs.Void).Next.Offers {
			b.Do(command)
			b.Sleep(5 * time.Minute)
		}
		matches(t, b.Ended(b.Do("status @prod").Run, runs.Succeeded).Verdict.Summary, `All \d+ roles on \d nodes are running`)
	})
}
