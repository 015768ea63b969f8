package jobs_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"alsbot/runs"
	"alsbot/store"
	"alsbot/upkeep/enginetest"
)

// A clock that is half a day ahead when alsbot starts again ends nothing that
// runs on a node.
func TestAWrongClockEndsNoStep(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	h.Fault("slow", "200ms:data export")
	id := h.Run("U0ANN", "export cluster")
	h.Begun(id)
	h.Offline(func(tx store.Tx) error {
		r, _, err := enginetest.Records.Get(tx, id)
		r.Steps[0].Started = r.Steps[0].Started.Add(-13 * time.Hour)
		return errors.Join(err, enginetest.Records.Put(tx, id, r))
	})
	if r := h.Until(id, runs.Succeeded); r.Steps[0].Trouble != "" {
		t.Errorf("the record: %+v", r.Steps[0])
	}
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
