package sequences

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestAMemberWaitsForItsWindow(t *testing.T) {
	sweep.Nightly(t)
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		b.Reload(trio(b, map[string]string{"us": `windows: ["Mon 14:00-16:00"]`}, "eu", "us"))
		id := b.Say(scene.Ann, "bounce @trio").Run
		decide(t, b, id, 0, "Approve")
		decide(t, b, id, 1, "Approve")
		b.See("Now at @us, 2 of 2.*@us: waiting for its window")
		if home := b.Home(scene.Ann); strings.Contains(home, "bounce @trio") || !strings.Contains(home, "bounce @us") {
			t.Errorf("Home should list only the member's run:\n%s", home)
		}
		b.Sleep(5 * time.Hour)
		b.Ended(id, runs.Succeeded)
		b.Say(scene.Ann, "changes")
		b.Sleep(time.Minute)
		matches(t, b.Slack.Transcript(b.Slack.Direct(scene.Ann)), `: 2 succeeded\.`)
	})
}

func TestASequenceFollowsARenamedCluster(t *testing.T) {
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		id := b.Say(scene.Ann, "bounce @trio").Run
		member(t, b, id, 0, runs.Awaiting)
		config := trio(b, map[string]string{"us": "formerly: us"}, "eu", "us", "ap")
		config.More = strings.NewReplacer("name: us,", "name: west,", "eu, us, ap", "eu, west, ap").Replace(config.More)
		b.Reload(config)
		decide(t, b, id, 0, "Approve")
		decide(t, b, id, 1, "Approve")
		b.See("requested by.*Cluster 3 of 3 in @trio; @west has succeeded")
		ran(t, b, "eu", "west")
	})
}

func TestAGroupGetsThePatchesOfARun(t *testing.T) {
	bubble.Test(t, bubble.Options{Fresh: true}, func(t *testing.T, b *bubble.Bubble) {
		offer := func(s *node.State) {
			s.Patches = append(s.Patches, &node.Patch{ID: 100 + len(s.Patches), Name: fmt.Sprint("fix-", len(s.Patches)), Severity: "optional",
				Description: "A fix.", Roles: []string{"dea"}})
		}
		reset := func(s *node.State) { s.Patches = nil; offer(s) }
		for _, err := range []error{b.Nodes.Update(reset), b.Fresh.Update(reset), b.Nodes.Update(offer)} {
			if err != nil {
				t.Fatal(err)
			}
		}
		staged := b.Say(scene.Ann, "patch install @fresh").Run
		b.PressOn(scene.Bob, "Approve", b.See("requested by.*run "+staged+".*plan "))
		b.Ended(staged, runs.Succeeded)
		id := b.Say(scene.Ann, "patch install --like "+staged+" @all").Run
		decide(t, b, id, 0, "Approve")
		b.Ended(id, runs.Succeeded)
		b.See("Done on 2 clusters.*@prod: done.*@fresh: nothing to do")
		if err := b.Nodes.Update(func(s *node.State) {
			if len(s.Patches[0].Installed) == 0 || len(s.Patches[1].Installed) > 0 {
				t.Errorf("@prod should have only the first of %+v and %+v", s.Patches[0], s.Patches[1])
			}
		}); err != nil {
			t.Fatal(err)
		}
	})
}

func TestTheCopyOfAMembersBackupIsToldInTheThreadOfTheSequence(t *testing.T) {
	o := bubble.Options{Config: bubble.Config{Backup: fmt.Sprintf("encrypt: false, fetch: %q", t.TempDir())}}
	bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) {
		id := b.Say(scene.Ann, "export cluster @all").Run
		b.Ended(id, runs.Succeeded)
		if thread, copied := b.See("Done on 1 cluster").TS, b.See("backups fetch"); copied.Thread != thread {
			t.Errorf("the copy is told in the thread %q, and the sequence has %q", copied.Thread, thread)
		}
	})
}
