package runs_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/store"
)

// putRecord writes a run as another replica would, past the ledger.
func putRecord(t *testing.T, st store.Store, r runs.Run) {
	t.Helper()
	commit(t, st, func(tx store.Tx) error { return store.Bucket[runs.Run]{Name: "runs"}.Put(tx, r.ID, r) })
}

func readHead(t *testing.T, st store.Store, id string) (r runs.Run) {
	t.Helper()
	if err := st.View(t.Context(), func(tx store.Tx) (err error) {
		r, _, err = runs.Head(tx, id)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestAHeadFollowsItsRecord(t *testing.T) {
	st, _ := opened(t)
	for _, state := range []runs.State{runs.Running, runs.Lost, runs.Running, runs.Succeeded} {
		putRecord(t, st, runs.Run{ID: "r1", State: state})
		for range 2 {
			if got := readHead(t, st, "r1").State; got != state {
				t.Errorf("the record says %s, and its head %s", state, got)
			}
		}
	}
}

// Heads are cached, so what one reader does to its head must not reach the next reader.
func TestReadersDoNotShareAHead(t *testing.T) {
	st, _ := opened(t)
	for _, members := range [][]runs.Member{nil, {{Cluster: "prod"}}} {
		want := runs.Run{ID: "r1", State: runs.Lost, Settled: &runs.Vote{Why: "it is up"}, Members: members,
			Request: model.Request{Args: []string{"router"}, Flags: map[string][]string{"node": {"web1"}}}}
		putRecord(t, st, want)
		for i := range 3 {
			got := readHead(t, st, "r1")
			if !reflect.DeepEqual(got, want) {
				text, _ := json.Marshal(got)
				t.Fatalf("reader %d got %s", i, text)
			}
			got.Request.Args[0] = "changed"
			got.Request.Flags["node"][0] = "changed"
			got.Request.Flags["added"] = nil
			got.Settled.Why = "changed"
			for m := range got.Members {
				got.Members[m].Cluster = "changed"
			}
		}
	}
}
