package app_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

func TestARequestThatNobodyApprovesExpires(t *testing.T) {
	config := bubble.Config{More: "approval: {expires_after: 10m}"}
	bubble.Test(t, bubble.Options{Config: config}, func(t *testing.T, b *bubble.Bubble) {
		id := b.Say(scene.Ann, "patch install").Run
		b.See(`\[Approve\]`)
		b.Sleep(11 * time.Minute)
		b.Ended(id, runs.Expired)
		b.See(`Expired[^\n]*  patch install @prod`)
		mustMatch(t, "#approvals", b.Slack.Transcript(scene.Approve), "(?i)expired")
		if all := b.Transcript(); strings.Contains(all, "[Approve]") {
			t.Errorf("a message still has the button Approve:\n%s", all)
		}
		if calls, err := b.Nodes.Called("patch", "install"); err != nil || len(calls) > 0 {
			t.Errorf("kato patch install was called %d times: %v", len(calls), err)
		}
	})
}
