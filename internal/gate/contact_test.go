package gate_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

const core = "10.0.0.10"

var backupAtNight = bubble.Config{More: `schedules: [{name: nightly, cluster: prod, cron: "0 2 * * *", command: export cluster, catch_up: 6h}]`}

// outage takes a node down from just before the night's time until a while after it.
func outage(b *bubble.Bubble, node string, lasts time.Duration) {
	b.SleepUntil(night.Add(-time.Second))
	b.Nodes.SetDown(node, true)
	b.SleepUntil(night.Add(lasts))
	b.Nodes.SetDown(node, false)
}

func TestABackupWaitsForContactAsLongAsItsCatchUp(t *testing.T) {
	sweep.Nightly(t)
	for _, node := range []string{core, scene.Filesystem} {
		for lasts, want := range map[time.Duration]runs.State{8 * time.Second: runs.Succeeded, 5 * time.Hour: runs.Succeeded, 7 * time.Hour: runs.Failed} {
			bubble.Test(t, bubble.Options{Config: backupAtNight}, func(t *testing.T, b *bubble.Bubble) {
				outage(b, node, lasts)
				if r := b.Ended(runOf(t, b, "nightly"), want); want == runs.Failed {
					says(t, r, "is unreachable")
				}
			})
		}
	}
}

func TestARestartWaitsTenMinutesForContact(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		id := request(t, b, "restart router"+atNight)
		outage(b, core, 8*time.Minute)
		b.See("@prod is unreachable.*alsbot keeps trying.*or end at 02:10 UTC")
		if r := b.Ended(id, runs.Succeeded); r.Remark != "" {
			t.Errorf("the run still says %q", r.Remark)
		}
	})
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		id := request(t, b, "restart router"+atNight)
		outage(b, core, 11*time.Minute)
		says(t, b.Ended(id, runs.Expired), "@prod is unreachable")
		called(t, b, 0, "restart")
	})
}

func TestAnApprovalOutlastsABlip(t *testing.T) {
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		id := b.Say(scene.Ann, "restart router").Run
		b.See("Approve")
		b.Nodes.SetDown(core, true)
		b.Press(scene.Bob, "Approve", id)
		b.See("alsbot keeps trying")
		if coming := b.Say(scene.Dan, "approvals").Text; !strings.Contains(coming, id) {
			t.Errorf("the run isn't listed as coming: %s", coming)
		}
		b.Nodes.SetDown(core, false)
		b.Ended(id, runs.Succeeded)
	})
}

func TestAnApprovedRunKeepsItsPlaceWhileItWaitsForContact(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, bubble.Options{Config: backupAtNight}, func(t *testing.T, b *bubble.Bubble) {
		b.SleepUntil(night.Add(-10 * time.Minute))
		id := b.Say(scene.Ann, "restart router").Run
		b.Sleep(5 * time.Minute)
		b.Nodes.SetDown(core, true)
		b.Press(scene.Bob, "Approve", id)
		outage(b, core, time.Second)
		ranInOrder(t, b, id, runOf(t, b, "nightly"))
	})
}

func TestAnApprovedRunWhoseCoreStaysAwaySaysSo(t *testing.T) {
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		id := b.Say(scene.Ann, "restart dea").Run
		b.See("Approve")
		b.Nodes.SetDown(core, true)
		b.Press(scene.Bob, "Approve", id)
		b.Sleep(10 * time.Minute)
		says(t, b.Ended(id, runs.Expired), "@prod is unreachable")
		called(t, b, 0, "restart")
	})
}

func TestABackupThatWaitsForANodeHoldsUpNobody(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, bubble.Options{Config: backupAtNight}, func(t *testing.T, b *bubble.Bubble) {
		b.Nodes.SetDown(scene.Filesystem, true)
		b.SleepUntil(night.Add(time.Hour))
		b.Ended(request(t, b, "maintenance on"), runs.Succeeded)
		says(t, b.Ended(runOf(t, b, "nightly"), runs.Failed), scene.Filesystem+" is unreachable")
	})
}
