package jobs_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
)

// A clock that is half a day ahead when alsbot starts again ends nothing that
// runs on a node.
func TestAWrongClockEndsNoStep(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		h.Direct.Takes(13*time.Hour+time.Minute, "data", "export")
		id := h.Run("U0ANN", "export cluster")
		h.Begun(id)
		h.Away(13 * time.Hour)
		if r := h.Until(id, runs.Succeeded); r.Steps[1].Trouble != "" {
			t.Errorf("the record: %+v", r.Steps[1])
		}
	})
}

// What was requested when the clock was ahead has no age yet.
func TestARunOfAClockThatWasAheadHasNoAge(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	r := h.Until(h.Run("U0ANN", "version"), runs.Succeeded)
	ahead := time.Now().UTC().Add(5 * time.Hour)
	must(t, h.Ledger.Amend(t.Context(), r.ID, func(r *runs.Run) { r.Asked = ahead }))
	if ans := h.Ask("U0ANN", "runs"); strings.Contains(ans.Pre, "ago") || !strings.Contains(ans.Pre, ahead.Format("2006-01-02 15:04 UTC")) {
		t.Errorf("it says\n%s", ans.Pre)
	}
}
