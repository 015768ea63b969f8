package housekeeping_test

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// What can't be cleaned on one cluster's nodes keeps alsbot from no other cluster.
func TestCleanUpIsNotStarved(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Offline(func(tx store.Tx) error {
		put := func(id, cluster string) error {
			r := runs.Run{ID: id, State: runs.Cancelled, Cluster: model.Cluster{Name: cluster}, Steps: []runs.StepRecord{
				{ID: id + "-1", Sent: true, Ended: time.Now(), Step: model.Step{Name: "one", Node: model.Core}}}}
			if err := enginetest.Records.Put(tx, id, r); err != nil {
				return err
			}
			return tx.Put("leftovers", id, []byte("{}"))
		}
		for i := range 300 {
			if err := put(fmt.Sprintf("a%04d", i), "hostile"); err != nil { // refuses each clean-up
				return err
			}
		}
		return put("b1", h.Config.Clusters[0].Name)
	})
	h.Restart() // each start cleans up at once, as every 10 minutes
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		var there bool
		if err := h.Store.View(t.Context(), func(tx store.Tx) (err error) {
			_, there, err = leftoversOf.Get(tx, "b1")
			return err
		}); err != nil {
			t.Fatal(err)
		}
		if !there {
			return
		}
		if time.Now().After(end) {
			t.Fatal("alsbot hasn't cleaned the other cluster's node")
		}
	}
}

// On a hostile node, the output of given-up runs is a FIFO, which takes minutes to read. The
// nodes of other clusters are cleaned all the same.
func TestANodeHoldsUpNoOthersCleanUp(t *testing.T) {
	h := enginetest.New(t, nil)
	h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded) // makes the directory of runs
	h.Stop()
	other := h.Config.Clusters[0]
	other.Name, other.Core, other.Addresses, other.Channel = "staging", other.Addresses["10.0.0.13"], nil, "C0STAGE"
	h.Config.Clusters = append(h.Config.Clusters, other)
	h.Open()
	base := h.Cluster.Path("10.0.0.10", "/home/"+h.Cluster.User+"/.alsbot/runs")
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		t.Fatal(err)
	}
	h.Offline(func(tx store.Tx) error {
		put := func(id, cluster string, state runs.State) error {
			r := runs.Run{ID: id, State: state, Cluster: model.Cluster{Name: cluster}, Request: model.Request{Cluster: cluster, Operation: "restart"}, Steps: []runs.StepRecord{
				{ID: id + "-1", Blob: id + "-1", Sent: true, Begun: true, Step: model.Step{Name: "one", Node: model.Core, Argv: []string{"true"}}}}}
			if state == runs.Lost {
				r.Settled = new(runs.Vote)
			} else {
				r.Steps[0].Ended = time.Now()
			}
			if err := enginetest.Records.Put(tx, id, r); err != nil {
				return err
			}
			return tx.Put("leftovers", id, []byte("{}"))
		}
		for i := range 5 {
			id := fmt.Sprintf("a%09d", i)
			dir := filepath.Join(base, id+"-1")
			if err := os.MkdirAll(dir, 0o700); err != nil {
				return err
			}
			_ = os.WriteFile(filepath.Join(dir, "claim"), fmt.Appendf(nil, "run 999999 1 1 %.36s end\n", boot), 0o600)
			_ = os.WriteFile(filepath.Join(dir, "exit"), []byte("exit 0 end\nsize 1000 end\n"), 0o600)
			if err := syscall.Mkfifo(filepath.Join(dir, "out"), 0o600); err != nil {
				return err
			}
			if err := put(id, "prod", runs.Lost); err != nil {
				return err
			}
		}
		return put("b000000001", "staging", runs.Cancelled)
	})
	for end := time.Now().Add(75 * time.Second); ; time.Sleep(100 * time.Millisecond) {
		var there bool
		if err := h.Store.View(t.Context(), func(tx store.Tx) (err error) {
			_, there, err = leftoversOf.Get(tx, "b000000001")
			return err
		}); err != nil {
			t.Fatal(err)
		}
		if !there {
			return
		}
		if time.Now().After(end) {
			t.Fatal("@staging's node isn't cleaned, because of the lost runs of @prod")
		}
	}
}
