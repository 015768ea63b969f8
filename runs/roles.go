package runs

import (
	"errors"

	"alsbot/internal/kernel"
	"alsbot/internal/oldcode"
	"alsbot/internal/ops/katopatch"
	"alsbot/store"
)

// oldCode holds, by cluster, the roles that still run the code from before a patch.
var oldCode = store.Bucket[[]kernel.OldCode]{Name: "runs.interrupted"}

// OldCode returns the roles of a cluster that still run the code from before a patch.
func OldCode(tx store.Tx, cluster string) ([]kernel.OldCode, error) {
	list, _, err := oldCode.Get(tx, cluster)
	return list, err
}

// RecordRestarts removes roles from OldCode that were restarted or removed without alsbot, according to the results in seen.
func RecordRestarts(tx store.Tx, c kernel.Cluster, seen kernel.Results) error {
	before, _, err := oldCode.Get(tx, c.Name)
	if err != nil || len(before) == 0 {
		return err
	}
	return oldCode.Put(tx, c.Name, oldcode.Remaining(c, before, seen))
}

// recordRoles records the roles that a finished run leaves with old code.
func recordRoles(tx store.Tx, r *Run) error {
	if r.Started.IsZero() || r.Plan == nil || r.Verdict == nil {
		return nil
	}
	before, err := OldCode(tx, r.Request.Cluster)
	return errors.Join(err, oldCode.Put(tx, r.Request.Cluster, katopatch.OldCodeAfter(r.Cluster, before, r.ID, r.Started, *r.Plan, *r.Verdict)))
}
