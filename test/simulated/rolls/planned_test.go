package rolls_test

import (
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// A roll that was planned for the night stops at web2, and its message says to go on with retry. In the morning, that retry
// works, and web1, which is done, isn't rebooted again.
func TestAPlannedRollCanBeRetriedTheNextMorning(t *testing.T) {
	sweep.Slow(t)
	config := bubble.Config{More: "approval: {effects: [destroy]}"}
	bubble.Test(t, bubble.Options{Nodes: node.Options{Hosts: true}, Config: config}, func(t *testing.T, b *bubble.Bubble) {
		if err := b.Web.Fault("boot@web2", "unhealthy"); err != nil {
			t.Fatal(err)
		}
		night := b.Say(scene.Ann, `os reboot --all --at "in 10m" @web`).Run
		b.Sleep(10 * time.Minute)
		b.Ended(night, runs.Failed)
		b.See("retry " + night)
		b.Stop()
		b.Sleep(6 * time.Hour)
		b.Start()
		if err := b.Web.Fault("unhealthy@web2", ""); err != nil {
			t.Fatal(err)
		}
		retry := b.Say(scene.Ann, "retry "+night)
		if retry.Run == "" {
			t.Fatalf("the retry became no run: %s", retry.Text)
		}
		b.Ended(retry.Run, runs.Succeeded)
		if reboots, err := b.Web.Did("shutdown"); err != nil || len(reboots) != 3 {
			t.Errorf("the hosts were rebooted %d times, want 3: %v", len(reboots), err)
		}
	})
}
