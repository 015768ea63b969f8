package app_test

import (
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

func TestAPersonIsAnsweredBeforeASlowCoreAnswers(t *testing.T) {
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		if err := b.Nodes.Fault("slow", "20s:version"); err != nil {
			t.Fatal(err)
		}
		answer := b.Say(scene.Ann, "version")
		if answer.Text != "" || answer.Run == "" {
			t.Errorf("besides the run's own message, Ann has got %+v", answer)
		}
		b.See(`(?is)checking the cluster.*version @prod|version @prod  running`)
		b.Sleep(time.Minute)
		b.Ended(answer.Run, runs.Succeeded)
		b.See(`version @prod  succeeded`)
	})
}

func TestARunSaysThatItIsNotJudgedWhileItsRoleStarts(t *testing.T) {
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		if err := b.Nodes.Fault("starting", "router=40s"); err != nil {
			t.Fatal(err)
		}
		id := b.Say(scene.Ann, "restart router").Run
		b.Press(scene.Bob, "Approve", "restart router")
		b.See(`(?s)Steps finished, verifying.*step 1/1`)
		b.Sleep(time.Minute)
		b.Ended(id, runs.Succeeded)
		b.See(`restart router @prod  succeeded`)
	})
}
