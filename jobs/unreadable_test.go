package jobs_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
)

// What a command has printed cannot be read any more on alsbot's host: the run
// ends in words all the same, and its cluster's line is open.
func TestARunWhoseOutputCannotBeReadEnds(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		h.Direct.Takes(time.Second, "data", "export")
		id := h.Run("U0ANN", "export cluster")
		h.DiesWhen(id, func(r runs.Run, _ runs.Approval) bool {
			return len(r.Steps) > 0 && !r.Steps[len(r.Steps)-1].Ended.IsZero()
		})
		h.Pass(time.Minute)
		blob := filepath.Join(h.Config.Store.Path+".output", h.Until(id, runs.Running).Steps[1].Blob)
		must(t, errors.Join(os.Remove(blob), os.Mkdir(blob, 0o700)))
		h.Away(time.Hour)
		if r := h.Until(id, runs.Failed); !strings.Contains(r.Why(), "output couldn't be read on the alsbot host") {
			t.Errorf("trouble: %s; %s", r.Trouble, r.Verdict.Summary)
		}
	})
}
