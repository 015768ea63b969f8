package runs

import (
	"errors"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/patch/alspatch"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/records/leftroles"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// OldCode returns the roles of a cluster that still run the code from before a patch, according to the records of its machines.
func OldCode(tx store.Tx, cluster string) ([]model.OldCode, error) {
	records, err := machinestore.Of(tx, cluster)
	return leftroles.OldCode(records), err
}

// RecordRestarts removes roles from OldCode that were restarted or removed without alsbot, according to the results in seen.
func RecordRestarts(tx store.Tx, c model.Cluster, seen model.Results) error {
	if c.IsHosts() {
		return nil
	}
	return leftroles.UpdateOldCode(tx, c.Name, func(before []model.OldCode) []model.OldCode {
		return oldcode.Remaining(c, before, seen)
	})
}

// recordRoles records which ALS roles an ended change leaves down or with old code.
func recordRoles(tx store.Tx, r *Run) (err error) {
	if r.Started.IsZero() || r.Plan == nil || r.Cluster.IsHosts() {
		return nil
	}

	sent := slices.ContainsFunc(r.Steps, StepRecord.OnNode)
	if sent {
		err = leftroles.RecordRun(tx, r.Cluster, r.ID, r.Ended, *r.Plan, r.Verdict)
	}

	patchSent := slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.OnNode() && alspatch.Patches(s.Step) })
	return errors.Join(err, leftroles.UpdateOldCode(tx, r.Request.Cluster, func(before []model.OldCode) []model.OldCode {
		switch {
		case r.Verdict != nil:
			return alspatch.OldCodeAfter(r.Cluster, before, r.ID, r.Started, *r.Plan, *r.Verdict)
		case patchSent:
			return append(before, alspatch.OldCodeIfLost(r.Cluster, r.ID, r.Started, *r.Plan))
		}
		return before
	}))
}

// moveOldCode moves the roles with old code from the bucket that had them by cluster into the records of their machines.
func moveOldCode(tx store.Tx) error {
	bucket := store.Bucket[[]model.OldCode]{Name: "runs.interrupted"}
	byCluster := map[string][]model.OldCode{}
	err := bucket.Scan(tx, store.Range{}, func(cluster string, list []model.OldCode) bool {
		// Some releases also recorded patches that others had installed. Those entries have no run, and aren't reported.
		byCluster[cluster] = slices.DeleteFunc(list, func(old model.OldCode) bool { return old.Run == "" })
		return true
	})

	for cluster, list := range byCluster {
		add := func(before []model.OldCode) []model.OldCode { return append(before, list...) }
		err = errors.Join(err, leftroles.UpdateOldCode(tx, cluster, add), bucket.Delete(tx, cluster))
	}

	return err
}
