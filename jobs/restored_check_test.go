package jobs

import (
	"path/filepath"
	"testing"

	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// The driver doesn't check again once a run may continue, and the run may already have run before a restore.
func TestARunMayNotContinueIfTheAuditLogCannotBeRead(t *testing.T) {
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "a.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()

	e := &Engine{ledger: runs.NewLedger(st)}
	r := runs.Run{ID: "waiting", State: runs.Planned}
	err = st.Update(t.Context(), func(tx store.Tx) error {
		if err := runs.Create(tx, &r); err != nil {
			return err
		}
		return tx.Put(auditlog.Bucket.Name, "newest", []byte(`{"at":"damaged"}`))
	})
	if err != nil {
		t.Fatal(err)
	}

	if mayContinue, err := e.voidIfStoreRestored(t.Context(), r); mayContinue || err == nil {
		t.Errorf("the run may continue: %t, with the error %v", mayContinue, err)
	}
}
