package runs

import (
	"path/filepath"
	"testing"

	"alsbot/internal/model"
	"alsbot/store"
)

// The metrics show these counts although reading failed, so zero would say that nothing blocks the cluster.
func TestADamagedRecordHidesNoLostRun(t *testing.T) {
	t.Parallel()
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "a.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()

	lostRun := Run{ID: "lost", State: Lost, Request: model.Request{Cluster: "web"}}
	err = st.Update(t.Context(), func(tx store.Tx) error {
		if err := Enqueue(tx, &lostRun); err != nil {
			return err
		}
		if err := records.Put(tx, lostRun.ID, lostRun); err != nil {
			return err
		}
		return tx.Put(cores.Name, "web", []byte("damaged"))
	})
	if err != nil {
		t.Fatal(err)
	}

	err = st.View(t.Context(), func(tx store.Tx) error {
		if _, lost, err := InQueue(tx, "web"); lost != 1 || err == nil {
			t.Errorf("InQueue counts %d lost runs, with the error %v", lost, err)
		}
		if lost, err := LostRuns(tx, "web"); len(lost) != 1 || err == nil {
			t.Errorf("LostRuns returns %q, with the error %v", lost, err)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
