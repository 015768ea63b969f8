package sequences

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

const unguarded = "approval: {effects: [destroy]}\n"

func summaryOf(b *bubble.Bubble, command string) string {
	return b.Ended(b.Do(command).Run, runs.Succeeded).Verdict.Summary
}

func TestAStartRunsWhateverHappenedOnOtherClusters(t *testing.T) {
	withBoth(t, unguarded, func(t *testing.T, b *bubble.Bubble) {
		must(t, b.Nodes.Fault("fatal", "mysql"))
		ids := planNight(b, "stop mysql @both", "start mysql @both")
		b.SleepUntil(night.Add(time.Hour))
		b.Ended(ids[0], runs.Succeeded)
		b.Ended(ids[1], runs.Failed)
		b.See("Stopped at @prod.*@fresh: done")
		matches(t, summaryOf(b, "status @fresh"), "All .* are running")
	})
}

func TestANightOnAGroupIsApprovedByDay(t *testing.T) {
	sweep.Slow(t)
	withBoth(t, "", func(t *testing.T, b *bubble.Bubble) {
		ids := planNight(b, "maintenance on @both", "patch install @both", "maintenance off @both")
		b.See("@fresh: waiting for approval")
		b.See("on @fresh, after .*09:20.*it follows @prod")
		approveAll(t, b, time.Minute)
		b.Stop()
		b.Start()
		b.SleepUntil(night.Add(time.Hour))
		for _, id := range ids {
			b.Ended(id, runs.Succeeded)
		}
		inOrder(t, runOn(t, b, "patch install", "prod"), runOn(t, b, "patch install", "fresh"), runOn(t, b, "maintenance off", "fresh"))
		matches(t, summaryOf(b, "maintenance status @fresh"), "is off")
	})
}

func inOrder(t *testing.T, all ...runs.Run) {
	t.Helper()
	for i, r := range all[1:] {
		if all[i].Started.IsZero() || r.Started.Before(all[i].Ended) {
			t.Errorf("`%s` started at %s, and `%s` ended at %s", r.Text, r.Started, all[i].Text, all[i].Ended)
		}
	}
}

func TestNoClusterWaitsInMaintenanceForAnApproval(t *testing.T) {
	sweep.Slow(t)
	withBoth(t, "", func(t *testing.T, b *bubble.Bubble) {
		ids := planNight(b, "maintenance on @both", "patch install @both", "maintenance off @both")
		decide(t, b, ids[1], 0, "Approve")
		b.SleepUntil(night.Add(30 * time.Minute))
		b.Ended(runOn(t, b, "maintenance off", "prod").ID, runs.Succeeded)
		matches(t, summaryOf(b, "maintenance status @fresh"), "is off")
		b.Sleep(time.Hour)
		b.Ended(ids[1], runs.Failed)
		matches(t, summaryOf(b, "maintenance status @fresh"), "is off")
	})
}

func TestAStopNeedsTheApprovalOfItsStart(t *testing.T) {
	withBoth(t, "", func(t *testing.T, b *bubble.Bubble) {
		ids := planNight(b, "stop mysql @prod", "start mysql @prod")
		b.Press(scene.Bob, "Approve", ids[0])
		b.SleepUntil(night.Add(15 * time.Minute))
		matches(t, b.Ended(ids[0], runs.Void).Trouble, "start mysql.* was to undo it")
		katoRan(t, b.Nodes, 0, "stop")
	})
}

func TestASequenceThatEndsWithdrawsItsLaterRequests(t *testing.T) {
	sweep.Slow(t)
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		id := planNight(b, "bounce @trio")[0]
		matches(t, b.Say(scene.Ann, "retry "+decide(t, b, id, 1, "Reject")).Text, "wouldn't wait for the earlier clusters")
		b.Say(scene.Ann, "cancel "+id)
		b.Ended(b.Ended(id, runs.Cancelled).Members[2].Run, runs.Cancelled)
		id = newest(t, b.Say(scene.Ann, "retry "+id))
		decide(t, b, id, 2, "Approve")
		decide(t, b, id, 0, "Reject")
		for _, m := range b.Ended(id, runs.Failed).Members[1:] {
			b.Ended(m.Run, runs.Void)
		}
		b.SleepUntil(night.Add(time.Minute))
		ran(t, b)
	})
}

func TestAClusterLeavesMaintenanceWhileAnEarlierOneIsUnreachable(t *testing.T) {
	sweep.Slow(t)
	withBoth(t, unguarded, func(t *testing.T, b *bubble.Bubble) {
		b.Nodes.Takes(20*time.Minute, "restart")
		planNight(b, "maintenance on @both", "restart router @both", "maintenance off @both")
		b.SleepUntil(night.Add(5 * time.Minute))
		matches(t, summaryOf(b, "maintenance status @fresh"), "is on")
		b.Nodes.SetDown(b.Nodes.Core, true)
		b.Sleep(45 * time.Minute)
		matches(t, summaryOf(b, "maintenance status @fresh"), "is off")
		b.Nodes.SetDown(b.Nodes.Core, false)
		b.Sleep(30 * time.Minute)
		katoRan(t, b.Fresh, 0, "restart")
	})
}

func TestABackupThatIsTypedAgainKeepsItsPlace(t *testing.T) {
	sweep.Slow(t)
	withBoth(t, unguarded, func(t *testing.T, b *bubble.Bubble) {
		ids := planNight(b, "export cluster @prod", "patch install @prod")
		b.Say(scene.Ann, "cancel "+ids[0])
		again := planNight(b, "export cluster @prod")[0]
		b.Nodes.Takes(20*time.Minute, "data", "export")
		b.SleepUntil(night.Add(time.Hour))
		inOrder(t, b.Ended(again, runs.Succeeded), b.Ended(ids[1], runs.Succeeded))
	})
}

func TestARequestWarnsThatTheScheduledBackupComesAfterIt(t *testing.T) {
	const nightly = `schedules: [{name: nightly, cluster: prod, cron: "20 9 * * *", command: export cluster}]`
	withBoth(t, nightly, func(t *testing.T, b *bubble.Bubble) {
		b.Say(scene.Ann, "restart router --at 09:21 @prod")
		planNight(b, "restart router @fresh")
		if strings.Contains(b.Transcript(), "scheduled backup") {
			t.Errorf("another time or cluster gets the warning:\n%s", b.Transcript())
		}
		planNight(b, "restart dea @prod")
		b.See("The scheduled backup nightly has the same time, and comes after this run")
	})
}

func TestABadPatchStaysOnTheFirstClusterUntilItsRolesRun(t *testing.T) {
	sweep.Slow(t)
	const patch = "dea-memory-usage-reporting"
	const schedules = unguarded + `schedules:
  - {name: in-order, cluster: both, cron: "20 * * * *", command: patch install ` + patch + `, one_at_a_time: true}
  - {name: alone, cluster: fresh, cron: "50 * * * *", command: patch install}`
	withBoth(t, schedules, func(t *testing.T, b *bubble.Bubble) {
		must(t, b.Nodes.Fault("fatal", "dea"))
		b.SleepUntil(night.Add(40 * time.Minute))
		b.See("The update " + patch + " is suspect.*10.0.0.12 of @prod failed with it.*acknowledge")
		b.Sleep(30 * time.Minute)
		b.Ended(runOn(t, b, "patch install", "prod").ID, runs.Failed)
		katoRan(t, b.Fresh, 0, "patch", "install")
		must(t, b.Nodes.Fault("fatal", ""))
		summaryOf(b, "start dea @prod")
		b.Sleep(30 * time.Minute)
		b.Ended(runOn(t, b, "patch install", "fresh").ID, runs.Succeeded)
	})
}
