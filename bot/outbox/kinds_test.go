package outbox

import (
	"testing"

	"alsbot/internal/runs"
)

func TestEachKindOfRowIsSent(t *testing.T) {
	t.Parallel()
	for _, k := range []runs.Kind{runs.TellRun, runs.TellApproval, runs.TellPlan, runs.TellOutput, runs.TellFile, runs.TellFollowUp, runs.TellChannel} {
		if kind := messageKinds[k]; kind.send == nil || kind.route == nil {
			t.Errorf("nothing sends %s", k)
		}
	}
}
