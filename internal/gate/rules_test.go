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

// prodWith returns a config in which @prod has rules of its own. @fresh has the general ones.
func prodWith(rules string) bubble.Config { return bubble.Config{Cluster: "approval: {" + rules + "}"} }

func has(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q lacks %q", text, part)
		}
	}
}

func awaits(t *testing.T, b *bubble.Bubble, id string) {
	t.Helper()
	if b.Sleep(time.Minute); b.Run(id).State != runs.Awaiting {
		t.Fatalf("run %s is %s, and should wait for approval", id, b.Run(id).State)
	}
}

func TestEachClusterHasItsOwnRules(t *testing.T) {
	c := prodWith("effects: [restart, destroy], quorum: 2, reason: true, break_glass: []")
	c.More = "approval: {effects: [], break_glass: [restart]}"
	bubble.Test(t, bubble.Options{Config: c, Fresh: true}, func(t *testing.T, b *bubble.Bubble) {
		has(t, b.Say(scene.Ann, "whoami").Text, "On @fresh, changes need no approval. In an emergency, --break-glass works for restarts.",
			"On @prod, restarts and destructive commands need 2 approvals from other people, and a reason.")
		b.Say(scene.Ann, "plan restart router @prod")
		b.See("On @prod it needs 2 approvals from other people, and a reason")
		b.Say(scene.Ann, "plan restart router @fresh")
		b.See("On @fresh it needs no approval")

		b.Ended(b.Say(scene.Ann, "restart router @fresh").Run, runs.Succeeded)
		refused(t, b.Say(scene.Ann, "restart router @prod"), "approvers need a reason")
		refused(t, b.Say(scene.Ann, forcedRestart+" @prod"), "doesn't have restart for @prod")
		id := b.Say(scene.Ann, "restart router @prod --reason tuning").Run
		b.Press(scene.Bob, "Approve", id)
		awaits(t, b, id)
		b.Press(scene.Cat, "Approve", id)
		b.Ended(id, runs.Succeeded)
		called(t, b, 1, "restart")
	})
}

func TestAReloadNeverLowersTheQuorumOfARequest(t *testing.T) {
	bubble.Test(t, bubble.Options{Config: prodWith("quorum: 2")}, func(t *testing.T, b *bubble.Bubble) {
		b.SetGroup("S0LEADS", scene.Ann, scene.Bob, scene.Cat)
		id := b.Say(scene.Ann, "restart router").Run
		has(t, b.Press(scene.Ann, "Approve", id).Text, "someone else must approve it")
		b.Reload(prodWith("effects: [], self: true")) // As in every release, `self` applies to open requests too.
		has(t, b.Press(scene.Ann, "Approve", id).Text, "1 of 2")
		awaits(t, b, id)
		b.Press(scene.Cat, "Approve", id)
		b.Ended(id, runs.Succeeded)
	})
}

// A run that has nothing to do yet asks for approval only when it is due. By then the rule is gone.
func TestARunThatHasNotAskedYetKeepsItsRules(t *testing.T) {
	bubble.Test(t, bubble.Options{Config: prodWith("effects: []")}, func(t *testing.T, b *bubble.Bubble) {
		b.Ended(b.Say(scene.Ann, "maintenance on").Run, runs.Succeeded)
		b.Reload(prodWith("effects: [change]"))
		id := b.Say(scene.Ann, "maintenance on"+atNight).Run
		b.Reload(prodWith("effects: []"))
		b.Ended(b.Say(scene.Ann, "maintenance off").Run, runs.Succeeded)
		b.SleepUntil(night)
		awaits(t, b, id)
	})
}

func TestAReloadRaisesWhatAWaitingRunNeeds(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, bubble.Options{Config: prodWith("effects: []")}, func(t *testing.T, b *bubble.Bubble) {
		id := b.Say(scene.Ann, "restart router"+atNight).Run
		b.Reload(prodWith("quorum: 2"))
		b.SleepUntil(night)
		awaits(t, b, id)
		has(t, b.Press(scene.Bob, "Approve", id).Text, "1 of 2")
		b.Press(scene.Cat, "Approve", id)
		b.Ended(id, runs.Succeeded)
	})
}

func TestARequestSaysThatItsQuorumCannotBeReached(t *testing.T) {
	bubble.Test(t, bubble.Options{Config: prodWith("quorum: 3")}, func(_ *testing.T, b *bubble.Bubble) {
		b.Say(scene.Ann, "restart router")
		b.See("only 2 of the 3 required approvers can approve on @prod")
	})
}
