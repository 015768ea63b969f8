package app_test

import (
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

func TestAMemberOfTheSecondGroupIsServedByASlackThatIsFarAway(t *testing.T) {
	o := bubble.Options{SlackDelay: 800 * time.Millisecond, Config: bubble.Config{Cluster: "access: {operator: [S0LEADS, S0OPS]}"}}
	bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) {
		b.Sleep(time.Hour) // nothing is cached
		typed := time.Now()
		answer := b.Say(scene.Ann, "maintenance on")
		if took := time.Since(typed); answer.Run == "" || took >= 3*time.Second {
			t.Fatalf("after %s, the answer was: %s", took, answer.Text)
		}
		b.Sleep(time.Minute)
		b.Ended(answer.Run, runs.Succeeded)
	})
}
