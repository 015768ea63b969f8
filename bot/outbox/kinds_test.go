package outbox

import (
	"testing"

	"alsbot/internal/runs"
)

func TestEachKindOfRowIsSent(t *testing.T) {
	t.Parallel()
	for _, k := range []runs.Kind{runs.PostRun, runs.PostApproval, runs.PostPlan, runs.PostOutput, runs.PostFile, runs.PostFollowUp, runs.PostChannel} {
		if kind := messageKinds[k]; kind.send == nil || kind.route == nil {
			t.Errorf("nothing sends %s", k)
		}
	}
}
