package runs_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/store"
)

func TestEveryKindOfRunEndsWhenItsRecordIsFull(t *testing.T) {
	var members []runs.Member
	var asked, done []runs.StepRecord
	for i := range 100 {
		name := fmt.Sprint("c", i)
		members = append(members, runs.Member{Cluster: name, Command: "restart @" + name})
		asked = append(asked, runs.StepRecord{Step: model.Step{Name: "status", Node: name, Repeatable: true}})
		done = append(done, runs.StepRecord{Step: model.Step{Name: "restart", Node: name}, Sent: true, Exit: new(int), Ended: time.Now()})
	}
	members[0].State = runs.Succeeded
	members[1].Run = "second"
	onCluster := model.Request{Operation: "restart", Cluster: "prod"}
	onGroup := model.Request{Operation: "restart", Group: "all"}
	for name, c := range map[string]struct {
		run   runs.Run
		state runs.State
		says  string
	}{
		"a read":            {runs.Run{Request: onCluster, Effect: model.Read, Steps: asked}, runs.Failed, "Nothing changed"},
		"a read on a group": {runs.Run{Request: onGroup, Effect: model.Read, Steps: asked, Members: members}, runs.Failed, "fewer clusters"},
		"a verdict":         {runs.Run{Request: onCluster, Effect: model.Restart, Steps: done}, runs.Unconfirmed, "all steps have run"},
		"a sequence": {runs.Run{Request: onGroup, Effect: model.Restart, Members: members}, runs.Failed,
			"1 of 100 clusters are done. Run second on @c1 wasn't cancelled"},
	} {
		t.Run(name, func(t *testing.T) {
			st, err := store.OpenBolt(filepath.Join(t.TempDir(), "alsbot.db"), store.Ballast(0))
			if err != nil {
				t.Fatal(err)
			}
			defer st.Close()
			ledger := runs.NewLedger(st)
			full := c.run
			full.ID = "full"
			full.State = runs.Running
			full.Origin.Thread = "x"
			size, err := full.RecordSize()
			full.Origin.Thread += strings.Repeat("x", store.MaxValue-size)
			if err := errors.Join(err, ledger.Begin(t.Context(), full)); err != nil {
				t.Fatal(err)
			}
			if err := ledger.Amend(t.Context(), full.ID, func(r *runs.Run) { r.Origin.Thread += "x" }); !errors.Is(err, store.ErrTooLong) {
				t.Fatalf("the record took another byte: %v", err)
			}
			if err := ledger.EndTooLarge(t.Context(), full.ID); err != nil {
				t.Fatal(err)
			}
			r, _, err := ledger.Load(t.Context(), full.ID)
			if text := r.Trouble + " " + r.Next.Text; err != nil || r.State != c.state || !strings.Contains(text, c.says) {
				t.Errorf("the run is %s and says %q, %v", r.State, text, err)
			}
			err = st.View(t.Context(), func(tx store.Tx) error {
				head, _, err := runs.Head(tx, full.ID)
				if len(head.Members) != len(full.Members) || len(r.Steps) != len(full.Steps) {
					t.Errorf("%d members and %d steps are left", len(head.Members), len(r.Steps))
				}
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
		})
	}
}
