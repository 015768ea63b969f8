package housekeeping_test

import (
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// A clean-up that hangs on a node, as on a server's directory that does not
// answer, keeps alsbot from no other node.
func TestACleanUpThatHangsHoldsUpNoOtherNode(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	cluster := model.Cluster{Name: h.Config.Clusters[0].Name}
	h.Offline(func(tx store.Tx) error {
		for id, clean := range map[string]model.Step{
			"a1": {Key: "clean", Name: "clean", Node: model.Core, Always: true, Argv: []string{"sleep", "100000"}, Limit: time.Second},
			"a3": {Key: "clean", Name: "clean", Node: "10.0.0.11", Always: true, Argv: []string{"true"}},
		} {
			r := runs.Run{ID: id, State: runs.Cancelled, Cluster: cluster, Steps: []runs.StepRecord{
				{ID: id + "-1", Sent: true, Ended: time.Now(), Step: model.Step{Name: "one", Node: clean.Node}}, {ID: id + "-2", Step: clean}}}
			if err := enginetest.Records.Put(tx, id, r); err != nil {
				return err
			}
			if err := tx.Put("leftovers", id, []byte("{}")); err != nil {
				return err
			}
		}
		return nil
	})
	h.Eventually("leftovers", "the end of what the last one has left", func(tx store.Tx) (bool, error) {
		_, there, err := leftoversOf.Get(tx, "a3")
		return !there, err
	})
}
