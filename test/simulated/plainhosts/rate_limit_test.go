package plainhosts

import (
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

func TestARequestOutlastsARateLimitWithoutRetryAfter(t *testing.T) {
	bubble.Test(t, onlyHosts(""), func(_ *testing.T, b *bubble.Bubble) {
		b.Slack.Fail("chat.postMessage", 8, workspace.RateLimited(0))
		id := b.Say(scene.Ann, "restart cron --node web1").Run
		b.Sleep(5 * time.Minute)
		b.PressOn(scene.Bob, "Approve", b.See(`\[Approve\].*run `+id))
		b.Sleep(5 * time.Minute)
		b.Ended(id, runs.Succeeded)
	})
}
