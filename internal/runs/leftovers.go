package runs

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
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
	if r.Effect == model.Read || r.Request.Dry || r.Request.Cluster == "" {
		return nil
	}
	return errors.Join(updateClusterItems(tx, r), recordLeftOut(tx, r), redirectRetries(tx, r), recordRoles(tx, r))
}

// Operation returns the catalogue's entry for the run. That of a procedure, or of a command of alsbot itself, is the zero value.
func (r Run) Operation() model.Operation { return ops.OperationOn(r.Cluster.Kind, r.Request) }

// work returns what the run works on.
func (r *Run) work() work.Work { return work.Of(r.Request, r.Cluster, r.Plan) }

// clusterItem returns the item that the run leaves on its cluster if it doesn't finish.
func (r *Run) clusterItem() machine.ClusterItem {
	item := machine.ClusterItem{Item: r.pendingItem(machine.Unfinished), Operation: r.Request.Operation, Target: r.work().Target(),
		Expires: r.Ended.Add(unfinishedFor)}
	item.Since = r.Ended
	if r.Effect == model.Destroy && len(r.Request.Args) > 0 {
		item.Source = cmp.Or(r.checksumAt(r.Request.Args[0]), r.Request.Args[0])
	}
	return item
}

// updateClusterItems opens an item for a run that left a partial change. A success closes the items of the runs whose work it covers.
// Each source of data has its own item, because each archive may still be needed.
func updateClusterItems(tx store.Tx, r *Run) error {
	own := r.clusterItem()
	sameCommand := func(old machine.ClusterItem) bool {
		return old.Operation == own.Operation && old.Target == own.Target && old.Source == own.Source
	}
	switch {
	case r.Unfinished():
		return machinestore.UpdateCluster(tx, r.Request.Cluster, sameCommand, own)
	case r.State != Succeeded:
		return nil
	}

	if r.Started.IsZero() && r.Plan != nil && r.Plan.Roll != nil && len(r.Plan.Roll.Earlier) > 0 {
		// A retry that found all turns done has proved nothing about the runs since.
		continued, err := Continued(tx, *r)
		return errors.Join(err, machinestore.UpdateCluster(tx, r.Request.Cluster, func(old machine.ClusterItem) bool {
			return slices.ContainsFunc(continued, func(earlier Run) bool { return earlier.ID == old.Run })
		}))
	}

	isCompleteFor, err := completeness(tx, r, own.Source)
	return errors.Join(err, machinestore.UpdateCluster(tx, r.Request.Cluster, func(old machine.ClusterItem) bool {
		isCovered := old.Operation == own.Operation && (old.Target == own.Target || r.covers(unfinishedWork(tx, old)))
		return sameCommand(old) || isCovered && isCompleteFor(old.Source)
	}))
}

// covers reports whether a successful run has done the work of an unfinished one.
func (r *Run) covers(unfinished work.Work) bool {
	done := r.work()
	if len(unfinished.Machines) == 0 { // A skipped host keeps its own items, and needs none about the whole cluster.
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

// completeness returns a function that reports whether the successful run r has brought all the data that an unfinished run was to
// bring from its source. Only an import can lack some. It is complete if its source is an old core, or a verified and complete
// backup. That backup may exclude nothing, or the same parts as the unfinished run's backup.
func completeness(tx store.Tx, r *Run, source string) (func(earlier string) bool, error) {
	op := r.Operation()
	if takesExport := len(op.Params) > 0 && op.Params[0].Kind == model.KindSource; !takesExport || source == "" {
		return func(string) bool { return true }, nil
	}

	contents := map[string]string{} // Each backup is entered by its ID and by its SHA-256.
	known := false
	err := backupRecords.Scan(tx, store.Range{}, func(_ string, b Backup) bool {
		known = known || b.Run == source
		// Restores names an export whose archives are complete for this operation, although they don't cover the cluster.
		if b.Verdict == "verified" && (b.Whole() || op.Restores != "" && b.Operation == op.Restores) {
			contents[b.Run] = b.Contents
			contents[b.SHA256] = b.Contents
		}

		if b.Verdict == "verified" && b.IsBeforeRestore() {
			contents[b.Run] = ""
			contents[b.SHA256] = ""
		}

		return true
	})

	return func(earlier string) bool {
		excluded, verified := contents[source]
		if verified && (excluded == "" || excluded == contents[earlier]) {
			return true
		}
		return !known && op.OldCore(r.Request) != ""
	}, err
}

// Unfinished reports whether a run may have left a partial change on its cluster. It is false for a lost run, whose outcome is
// unknown, and for a run that somebody has acknowledged.
func (r Run) Unfinished() bool {
	hasBrokenOff := r.State.Final() && r.State != Succeeded && r.State != Lost
	if !hasBrokenOff || r.Settled != nil || r.Request.Dry {
		return false
	}

	op := r.Operation()
	return slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Begun && s.Step.Halves(op, r.Effect) })
}

// Unfinished returns the runs that may have left a partial change on a cluster and haven't been repeated successfully. The run with
// the strongest effect comes first.
func Unfinished(tx store.Tx, cluster string, now time.Time) (list []Run, err error) {
	items, _, err := machinestore.ClusterItems.Get(tx, cluster)
	for _, item := range items {
		if item.Kind == machine.Suspect || !now.Before(item.Expires) {
			continue
		}
		r, _, unread := records.Get(tx, item.Run)
		err = errors.Join(err, unread)
		if r.Unfinished() {
			list = append(list, r)
		}
	}

	effect := func(r Run) int { return slices.Index(model.Effects, r.Plan.Effect) }
	slices.SortStableFunc(list, func(a, b Run) int { return cmp.Compare(effect(b), effect(a)) })
	return list, err
}

// forgetItems closes the cluster's item of a run that retention removes.
func forgetItems(tx store.Tx, r Run) error {
	if r.Request.Cluster == "" {
		return nil
	}
	return machinestore.UpdateCluster(tx, r.Request.Cluster, func(item machine.ClusterItem) bool { return item.Run == r.ID })
}
