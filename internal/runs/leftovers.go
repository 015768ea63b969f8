package runs

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/work"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// unfinishedFor is how long an unfinished change is reported if nobody acknowledges it.
const unfinishedFor = 7 * 24 * time.Hour

// recordLeftovers records what is still to do after an ended change: a change that is only half done, hosts that the run skipped, and
// ALS roles that are down or still need a restart. A success clears such records of earlier runs, even if it found nothing to do.
func recordLeftovers(tx store.Tx, r *Run) error {
	changesNothing := r.Effect == model.Read || r.Request.Dry
	if changesNothing || r.Request.Cluster == "" {
		return nil
	}

	if err := updateClusterItems(tx, r); err != nil {
		return err
	}
	if err := recordLeftOut(tx, r); err != nil {
		return err
	}
	if err := redirectRetries(tx, r); err != nil {
		return err
	}
	return recordRoles(tx, r)
}

// Operation returns the catalogue's entry for the run. It returns the zero value for a procedure and for a command of alsbot itself.
func (r Run) Operation() model.Operation { return ops.OperationOn(r.Cluster.Kind, r.Request) }

// work returns what the run works on.
func (r *Run) work() work.Work { return work.Of(r.Request, r.Cluster, r.Plan) }

// clusterItem returns the record which says that this run left a change on its cluster half done, such as a failed restore.
// Its Operation, Target and Source decide which later success closes it.
func (r *Run) clusterItem() machine.ClusterItem {
	item := machine.ClusterItem{
		Item:      r.pendingItem(machine.Unfinished),
		Operation: r.Request.Operation,
		Target:    r.work().Target(),
		Expires:   r.Ended.Add(unfinishedFor),
	}
	item.Since = r.Ended

	// The first argument of a destructive command is the source of its data. A checksum identifies an archive better than its path.
	if r.Effect == model.Destroy && len(r.Request.Args) > 0 {
		item.Source = cmp.Or(r.checksumAt(r.Request.Args[0]), r.Request.Args[0])
	}
	return item
}

// updateClusterItems keeps a cluster's list of half-done changes, its items, up to date when a run ends. A run that broke off is added.
// A success removes the runs whose work it did too. Restores from different archives have separate items, because each archive may
// still be needed.
func updateClusterItems(tx store.Tx, r *Run) error {
	item := r.clusterItem()
	isOfSameCommand := func(old machine.ClusterItem) bool {
		return old.Operation == item.Operation && old.Target == item.Target && old.Source == item.Source
	}

	if r.Unfinished() {
		return machinestore.UpdateCluster(tx, r.Request.Cluster, isOfSameCommand, item)
	}
	if r.State != Succeeded {
		return nil
	}

	// A retry that found all hosts done, and so never started, proves nothing about other runs since.
	continuesRoll := r.Plan != nil && r.Plan.Roll != nil && len(r.Plan.Roll.Earlier) > 0
	if continuesRoll && r.Started.IsZero() {
		return closeContinuedItems(tx, r)
	}

	// A successful import doesn't settle an earlier one if its backup contained less data.
	isCompleteFor, err := completeness(tx, r, item.Source)
	if err != nil {
		return err
	}

	return machinestore.UpdateCluster(tx, r.Request.Cluster, func(old machine.ClusterItem) bool {
		if isOfSameCommand(old) {
			return true
		}
		if old.Operation != item.Operation {
			return false
		}

		isCovered := old.Target == item.Target || r.covers(unfinishedWork(tx, old))
		return isCovered && isCompleteFor(old.Source)
	})
}

// closeContinuedItems removes the runs that a successful retry continues from the cluster's list of half-done changes.
func closeContinuedItems(tx store.Tx, retry *Run) error {
	continued, err := Continued(tx, *retry)
	if err != nil {
		return err
	}

	return machinestore.UpdateCluster(tx, retry.Request.Cluster, func(item machine.ClusterItem) bool {
		return slices.ContainsFunc(continued, func(earlier Run) bool { return earlier.ID == item.Run })
	})
}

// covers reports whether the successful run r did all the work of an earlier run that broke off, so that nothing of it is left to do.
func (r *Run) covers(unfinished work.Work) bool {
	done := r.work()
	if len(unfinished.Machines) == 0 { // The earlier run was on the whole cluster. Hosts that r skipped are tracked by themselves.
		done.Skipped = nil
	}
	if r.hasRolledOut() { // The arguments of a rolling procedure say what the machines get, and replace what they got before.
		done.Data = nil
	}
	return done.Covers(unfinished)
}

// unfinishedWork returns what the run behind a cluster's half-done change worked on, such as its machines. If that run's record is gone
// or damaged, the work counts as being on the whole cluster.
func unfinishedWork(tx store.Tx, item machine.ClusterItem) work.Work {
	if r, found, err := Get(tx, item.Run); found && err == nil {
		return r.work()
	}
	return work.OfRequest(model.Request{Operation: item.Operation})
}

// completeness decides whether the successful run r, such as an import, makes up for earlier runs that broke off. source is where r
// took its data from. The returned function gets the source of an earlier run, and reports whether r brought all the data that the
// earlier run was to bring.
//
// Only an import can lack data. An import is complete if it read directly from the main node of an old cluster (the old core).
// It is also complete if it read a verified backup that excludes either nothing or the same parts as the earlier run's backup.
func completeness(tx store.Tx, r *Run, source string) (func(earlierSource string) bool, error) {
	op := r.Operation()
	isImport := len(op.Params) > 0 && op.Params[0].Kind == model.KindSource
	if !isImport || source == "" {
		return func(string) bool { return true }, nil
	}

	exclusions := map[string]string{} // What each verified, complete backup excludes ("" for nothing), by ID and by SHA-256.
	isSourceABackup := false
	if err := backupRecords.Scan(tx, store.Range{}, func(_ string, b Backup) bool {
		if b.Run == source {
			isSourceABackup = true
		}
		if b.Verdict != backups.Verified {
			return true
		}

		// Restores names an export whose archives are complete for this operation, although they don't cover the cluster.
		isCompleteForOp := op.Restores != "" && b.Operation == op.Restores
		switch {
		// The safety export before a restore excludes nothing.
		case b.IsBeforeRestore():
			exclusions[b.Run] = ""
			exclusions[b.SHA256] = ""
		case b.Whole() || isCompleteForOp:
			exclusions[b.Run] = b.Contents
			exclusions[b.SHA256] = b.Contents
		}
		return true
	}); err != nil {
		return nil, err
	}

	excluded, isVerified := exclusions[source]
	isFromOldCore := !isSourceABackup && op.OldCore(r.Request) != ""
	return func(earlierSource string) bool {
		lacksNothingMore := excluded == "" || excluded == exclusions[earlierSource]
		isFromCompleteBackup := isVerified && lacksNothingMore
		return isFromCompleteBackup || isFromOldCore
	}, nil
}

// Unfinished reports whether a run may have left a partial change on its cluster. It is false for a lost run, whose outcome is
// unknown, and for a run that somebody acknowledged.
func (r Run) Unfinished() bool {
	hasBrokenOff := r.State.Final() && r.State != Succeeded && r.State != Lost
	if !hasBrokenOff || r.Settled != nil || r.Request.Dry {
		return false
	}

	op := r.Operation()
	return slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Begun && s.Step.MayLeavePartialChange(op, r.Effect) })
}

// Unfinished returns the runs that may have left a partial change on a cluster and weren't repeated successfully. The run with the
// strongest effect comes first. A damaged record doesn't hide the others: the list is returned along with the error.
func Unfinished(tx store.Tx, cluster string, now time.Time) (list []Run, err error) {
	items, _, err := machinestore.ClusterItems.Get(tx, cluster)
	for _, item := range items {
		// The same list contains suspect updates, which aren't unfinished runs.
		if item.Kind == machine.Suspect || !now.Before(item.Expires) {
			continue
		}

		r, _, readErr := records.Get(tx, item.Run)
		err = errors.Join(err, readErr)
		if r.Unfinished() {
			list = append(list, r)
		}
	}

	strength := func(r Run) int { return slices.Index(model.Effects, r.Plan.Effect) }
	slices.SortStableFunc(list, func(a, b Run) int { return cmp.Compare(strength(b), strength(a)) })
	return list, err
}

// forgetItems takes a run that retention removes off its cluster's list of half-done changes.
func forgetItems(tx store.Tx, r Run) error {
	if r.Request.Cluster == "" {
		return nil
	}
	return machinestore.UpdateCluster(tx, r.Request.Cluster, func(item machine.ClusterItem) bool { return item.Run == r.ID })
}
