package runs_test

import (
	"fmt"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// What a start shows anew is what waits or changes something; looks are over
// in a moment, and what is over is told already.
func TestUnderWay(t *testing.T) {
	h := enginetest.New(t, nil)
	over := h.Run("U0ANN", "patch install")
	h.Until(over, runs.Awaiting)
	h.Ask("U0ANN", "cancel "+over)
	h.Until(over, runs.Cancelled)
	waits := h.Run("U0ANN", "patch install")
	h.Until(waits, runs.Awaiting)
	h.Fault("slow", "5s:status")
	looks := h.Run("U0ANN", "status")
	open, err := h.Ledger.InProgress(t.Context())
	if err != nil || len(open) != 1 || open[0].ID != waits {
		t.Errorf("%d under way beside the look %s, not %s alone: %v", len(open), looks, waits, err)
	}
}

// However many messages wait before it, a request for approval is read with them.
func TestARequestIsReadBehindABacklog(t *testing.T) {
	h := enginetest.New(t, nil)
	h.Offline(func(tx store.Tx) error {
		for i := range 30 {
			kind := runs.PostRun
			if i == 29 {
				kind = runs.PostApproval
			}
			if err := runs.Post(tx, runs.Outgoing{Kind: kind, Run: fmt.Sprint("r", i)}); err != nil {
				return err
			}
		}
		return nil
	})
	rows, err := h.Ledger.Outbox(t.Context(), 5)
	if err != nil || len(rows) != 6 || rows[5].Run != "r29" {
		t.Errorf("%+v %v", rows, err)
	}
}

// A row that shows nothing would cost a commit to delete, for which the next command waits.
func TestAPrivateReadIsToldAtItsEnd(t *testing.T) {
	st, err := store.OpenBolt(t.TempDir()+"/db", store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = st.Close() }()
	l := runs.NewLedger(st)
	if err := l.Begin(t.Context(), runs.Run{ID: "r", Effect: "read", State: runs.Planned, Private: true}); err != nil {
		t.Fatal(err)
	}
	_, bad := l.Transition(t.Context(), "r", runs.System, func(_ store.Tx, r *runs.Run) error { r.State = runs.Cancelled; return nil })
	rows, err := l.Outbox(t.Context(), 5)
	if err != nil || bad != nil || len(rows) != 1 {
		t.Errorf("%+v %v %v", rows, err, bad)
	}
}
