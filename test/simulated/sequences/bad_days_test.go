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

func TestADelayedSequenceThatStopsRaisesOneAlarm(t *testing.T) {
	sweep.Nightly(t)
	for _, c := range []struct{ command, frozen, alarm string }{
		{`mark --at "in 2h"`, "us", "mark @trio.? stopped at @us: didn't start, because @us is frozen.*retry.*leads"},
		{`mark --at "in 2h"`, "eu", "mark .*@eu.? didn't start.*leads"},
		{"mark", "us", ""}, // The requester is watching.
	} {
		withTrio(t, func(t *testing.T, b *bubble.Bubble) {
			b.Web.Takes(time.Minute, "touch", "marked")
			id := b.Say(scene.Ann, c.command+" @trio").Run
			b.Sleep(30 * time.Second)
			b.Say(scene.Ann, `freeze --until "in 2 days" --reason "sale" @`+c.frozen)
			b.Sleep(4 * time.Hour)
			b.Ended(id, runs.Failed)
			told := b.Slack.Messages(scene.Approve)
			if len(told) != min(len(c.alarm), 1) {
				t.Fatalf("%+v: the approvers read:\n%s", c, b.Slack.Transcript(scene.Approve))
			}
			for _, m := range told {
				matches(t, m.Text(), c.alarm)
			}
		})
	}
}

func TestAnOpenRequestShowsARaisedQuorum(t *testing.T) {
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		id := b.Say(scene.Ann, "bounce @trio").Run
		b.See("@eu: waiting for 1 approval")
		b.Reload(trio(b, map[string]string{"eu": "approval: {quorum: 2}"}, "eu", "us", "ap"))
		b.See("@eu: waiting for 2 approvals")
		request := b.See("requested by.*0 of 2 approvals")
		b.PressOn(scene.Bob, "Approve", request)
		b.PressOn(scene.Cat, "Approve", request)
		member(t, b, id, 1, runs.Awaiting)
	})
}

func TestAMissingReasonNamesTheClusterThatNeedsIt(t *testing.T) {
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		id := b.Say(scene.Ann, "bounce @trio").Run
		member(t, b, id, 0, runs.Awaiting)
		b.Reload(trio(b, map[string]string{"us": "approval: {reason: true}"}, "eu", "us", "ap"))
		decide(t, b, id, 0, "Approve")
		matches(t, b.Ended(id, runs.Failed).Trouble, "because the approvers of @us need a reason$")
		for _, command := range []string{"bounce @trio", "retry " + id} {
			matches(t, b.Say(scene.Ann, command).Text, "Nothing started: the approvers of @us need a reason.*Add --reason")
		}
		member(t, b, b.Say(scene.Ann, "retry "+id+" --reason audit").Run, 1, runs.Awaiting)
	})
}

func TestAChangedProcedureStopsASequence(t *testing.T) {
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		reload := func(old, now string) {
			config := trio(b, nil, "eu", "us", "ap")
			config.More = strings.Replace(config.More, old, now, 1)
			b.Reload(config)
		}
		b.Web.Takes(time.Minute, "touch", "marked")
		id := b.Say(scene.Ann, "mark @trio").Run
		member(t, b, id, 0, runs.Running)
		b.Sleep(10 * time.Second)
		reload("touch, marked", "touch, stamped")
		matches(t, b.Ended(id, runs.Failed).Trouble, "at @us.*the config has changed `mark`")
		reload("effect: change", "effect: read")
		matches(t, b.Say(scene.Ann, "retry "+id).Text, "Nothing started: the config has made .?mark.? a read")
		reload("touch, marked", "touch, stamped")
		b.Ended(b.Say(scene.Ann, "retry "+id).Run, runs.Succeeded)
		ran(t, b, "eu", "us", "ap")
	})
}

func TestAMistypedGroupIsSuggestedUnlessItIsHidden(t *testing.T) {
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		config := trio(b, map[string]string{"ap": "access: {viewer: [S0OPS]}"}, "eu", "us", "ap")
		config.More = strings.Replace(config.More, "groups: {", "groups: {vault: [ap], ", 1)
		b.Reload(config)
		matches(t, b.Say(scene.Ann, "status @vaul").Text, "Did you mean @vault")
		matches(t, b.Say(scene.Dan, "status @vaul").Text, "The clusters are @web, @eu, @us.$")
		matches(t, b.Say(scene.Dan, "status @ALL").Text, "Did you mean @all")
	})
}

func TestAProcedureThatVerifiesNothingTakesOnlyOneCluster(t *testing.T) {
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		config := trio(b, nil, "eu", "us", "ap")
		config.More = strings.Replace(config.More, "groups: {",
			"  - {name: poke, summary: s, effect: change, steps: [{name: a, on: all, run: [touch, poked]}]}\ngroups: {solo: [ap], ", 1)
		b.Reload(config)
		matches(t, b.Say(scene.Ann, "poke @trio").Text, "Nothing started: .?poke.? verifies nothing.*after @eu. Add .?verify")
		b.Ended(b.Say(scene.Ann, "poke @solo").Run, runs.Unconfirmed)
		ran(t, b, "ap")
	})
}
