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

// recordLeftovers records what a finished run leaves on its cluster: a partial change, hosts that it left out, and roles with
// old code. A run that found nothing to do counts as a success.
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

// clusterItem returns the item that the run leaves on its cluster if it doesn't finish.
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

// updateClusterItems opens an item for a run that left a partial change. A success closes the items of the runs whose work it covers.
// Each source of data has its own item, because each archive may still be needed.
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

	// A retry that found all turns done proves nothing about other runs since.
	continuesRoll := r.Plan != nil && r.Plan.Roll != nil && len(r.Plan.Roll.Earlier) > 0
	if continuesRoll && r.Started.IsZero() {
		return closeContinuedItems(tx, r)
	}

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

// closeContinuedItems closes the cluster's items of the runs that a retry continues.
func closeContinuedItems(tx store.Tx, retry *Run) error {
	continued, err := Continued(tx, *retry)
	if err != nil {
		return err
	}

	return machinestore.UpdateCluster(tx, retry.Request.Cluster, func(item machine.ClusterItem) bool {
		return slices.ContainsFunc(continued, func(earlier Run) bool { return earlier.ID == item.Run })
	})
}

// covers reports whether the successful run r did all the work of an unfinished run.
func (r *Run) covers(unfinished work.Work) bool {
	done := r.work()
	if len(unfinished.Machines) == 0 { // The unfinished run was on the whole cluster. Hosts that r skipped keep their own items.
		done.Skipped = nil
	}
	if r.hasRolledOut() { // The arguments of a rolling procedure say what the machines get, and replace what they got before.
		done.Data = nil
	}
	return done.Covers(unfinished)
}

// unfinishedWork returns the work of an item's run. If that run's record is gone or damaged, the item stands for the whole cluster.
func unfinishedWork(tx store.Tx, item machine.ClusterItem) work.Work {
	if r, found, err := Get(tx, item.Run); found && err == nil {
		return r.work()
	}
	return work.OfRequest(model.Request{Operation: item.Operation})
}

// completeness returns a predicate for the successful run r, which took its data from source. The predicate gets the source of an
// unfinished run, and reports whether r brought all the data that the unfinished run was to bring.
//
// Only an import can lack data. An import is complete if its source is an old core, or a verified backup that excludes either
// nothing or the same parts as the unfinished run's backup.
func completeness(tx store.Tx, r *Run, source string) (func(earlierSource string) bool, error) {
	op := r.Operation()
	isImport := len(op.Params) > 0 && op.Params[0].Kind == model.KindSource
	if !isImport || source == "" {
		return func(string) bool { return true }, nil
	}

	exclusions := map[string]string{} // The Contents of each verified and complete backup, by its ID and by its SHA-256.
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

// forgetItems closes the cluster's item of a run that retention removes.
func forgetItems(tx store.Tx, r Run) error {
	if r.Request.Cluster == "" {
		return nil
	}
	return machinestore.UpdateCluster(tx, r.Request.Cluster, func(item machine.ClusterItem) bool { return item.Run == r.ID })
}
