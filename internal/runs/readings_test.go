package runs_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// rolling returns a running roll with one step on each of some hosts.
func rolling(hosts int) runs.Run {
	r := runs.Run{ID: "roll", State: runs.Running, Effect: model.Restart, Started: time.Now(), Plan: &model.Plan{Roll: &turn.Roll{}},
		Request: model.Request{Operation: "os patch", Cluster: "web"}, Cluster: model.Cluster{Name: "web", Kind: model.HostsCluster}}
	for i := range hosts {
		name := fmt.Sprint("web", i+1)
		step := model.Step{Key: "work", Node: name, Turn: turn.Part{Node: name, Phase: turn.Work}}
		r.Cluster.Nodes = append(r.Cluster.Nodes, kato.Node{IP: name})
		r.Steps = append(r.Steps, runs.StepRecord{ID: name, Step: step})
	}
	return r
}

func TestAReadThatARunHasOvertakenChangesNoRecordOfItsMachine(t *testing.T) {
	t.Parallel()
	st, ledger := opened(t)
	r := rolling(2)
	before := time.Now().Add(-time.Minute)
	worked := r.Steps[0]
	worked.Sent = true
	commit(t, st, func(tx store.Tx) error { return runs.Create(tx, &r) })
	_, unput := ledger.PutStep(t.Context(), r.ID, worked)
	_, err := ledger.Transition(t.Context(), r.ID, runs.System, func(_ store.Tx, r *runs.Run) error {
		r.State = runs.Failed
		r.Settled = &runs.Vote{At: before}
		return nil
	})
	if err = errors.Join(err, unput); err != nil {
		t.Fatal(err)
	}
	itemsAfter := func(began time.Time, lastChange string) (items string) {
		seen := model.Data{Roles: &model.RoleCount{At: began, Healthy: &[]string{"web1", "web2"}}, OS: &model.OSReading{At: began,
			Nodes: []model.OSNode{{Node: "web1", Reboot: model.RebootNeeded}, {Node: "web2", Reboot: model.RebootNeeded}}}}
		r.Cluster.Changed = lastChange
		commit(t, st, func(tx store.Tx) error {
			unrecorded := runs.RecordMachines(tx, r.Cluster, seen)
			machines, err := machinestore.States(tx, "web")
			for _, item := range machines.Items(r.Cluster.NodeNames(), nil) {
				items += fmt.Sprintf("%s:%s ", item.Node, item.Kind)
			}
			return errors.Join(err, unrecorded)
		})
		return items
	}
	if got := itemsAfter(before, ""); got != "web1:unfinished web2:reboot " {
		t.Errorf("after the overtaken read: %s", got)
	}
	if got := itemsAfter(time.Now(), r.ID); got != "web1:reboot web2:reboot " {
		t.Errorf("after a new read: %s", got)
	}
}

func TestRetentionRemovesAllPartsOfALargeRun(t *testing.T) {
	t.Parallel()
	st, _ := opened(t)
	r := rolling(model.FewHosts + 1)
	hasRecords := func(want bool) {
		t.Helper()
		for _, bucket := range []string{"runs", "runs.parts", "runs.steps"} {
			found := false
			commit(t, st, func(tx store.Tx) error {
				return tx.Scan(bucket, "", "", false, func(string, []byte) bool { found = true; return false })
			})
			if found != want {
				t.Errorf("%s has records: %t, want %t", bucket, found, want)
			}
		}
	}
	commit(t, st, func(tx store.Tx) error { return runs.Create(tx, &r) })
	hasRecords(true)
	commit(t, st, func(tx store.Tx) error { return runs.Forget(tx, []runs.Run{r}) })
	hasRecords(false)
}

func commit(t *testing.T, st store.Store, change func(store.Tx) error) {
	t.Helper()
	if err := st.Update(t.Context(), change); err != nil {
		t.Fatal(err)
	}
}
