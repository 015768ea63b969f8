package jobs_test

import (
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
)

// Who types `stop` for a run, and stops a cluster, must not believe that there is time
// until somebody approves it.
func TestStopSaysWhenItStops(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) { c.Approval.Effects = []string{"destroy"} })
	ans := h.Ask("U0ANN", "stop")
	if !strings.Contains(ans.Text, "This will stop all roles on @prod") || strings.Contains(ans.Text, "approves") {
		t.Error(ans.Text)
	}
	if dry := h.Ask("U0ANN", "plan stop"); strings.Contains(dry.Text, "stop all") {
		t.Error(dry.Text)
	}
	h.Until(ans.Run, runs.Succeeded, runs.Failed, runs.Unconfirmed)
}
