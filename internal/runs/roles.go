package runs

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/patch/alspatch"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/records/leftroles"
	"alsbot/store"
)

// RecordRestarts updates the list of ALS roles that still run the code from before a patch. It removes the roles that were restarted
// or removed without alsbot, according to the results of the commands that just inspected the cluster.
func RecordRestarts(tx store.Tx, c model.Cluster, results model.Results) error {
	if c.IsHosts() {
		return nil
	}
	return leftroles.UpdateOldCode(tx, c.Name, func(before []model.OldCode) []model.OldCode {
		return oldcode.Remaining(c, before, results)
	})
}

// recordRoles records which ALS roles an ended change leaves down, and which it patched without a restart, so that they run old code.
func recordRoles(tx store.Tx, r *Run) error {
	if r.Started.IsZero() || r.Plan == nil || r.Cluster.IsHosts() {
		return nil
	}

	sentChange := slices.ContainsFunc(r.Steps, StepRecord.OnNode)
	if sentChange {
		if err := leftroles.RecordRun(tx, r.Cluster, r.ID, r.Ended, *r.Plan, r.Verdict); err != nil {
			return err
		}
	}

	sentPatch := slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.OnNode() && alspatch.IsPatchStep(s.Step) })
	return leftroles.UpdateOldCode(tx, r.Request.Cluster, func(before []model.OldCode) []model.OldCode {
		switch {
		case r.Verdict != nil:
			return alspatch.OldCodeAfter(r.Cluster, before, r.ID, r.Started, *r.Plan, *r.Verdict)
		case sentPatch: // Without a verdict, nobody knows what the patch reached.
			return append(before, alspatch.OldCodeIfLost(r.Cluster, r.ID, r.Started, *r.Plan))
		default:
			return before
		}
	})
}

// moveOldCode is a part of the migration to schema 4. Old code means ALS roles that were patched, and not restarted since.
// It moves those roles from the bucket that listed them by cluster into the records of their machines.
func moveOldCode(tx store.Tx) error {
	bucket := store.Bucket[[]model.OldCode]{Name: "runs.interrupted"}
	oldCodeOf := map[string][]model.OldCode{}
	if err := bucket.Scan(tx, store.Range{}, func(cluster string, list []model.OldCode) bool {
		// Some releases also recorded patches that others had installed. Those entries have no run, and aren't reported.
		oldCodeOf[cluster] = slices.DeleteFunc(list, func(old model.OldCode) bool { return old.Run == "" })
		return true
	}); err != nil {
		return err
	}

	for cluster, list := range oldCodeOf {
		add := func(before []model.OldCode) []model.OldCode { return append(before, list...) }
		if err := leftroles.UpdateOldCode(tx, cluster, add); err != nil {
			return err
		}
		if err := bucket.Delete(tx, cluster); err != nil {
			return err
		}
	}

	return nil
}
