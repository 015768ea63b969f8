package worker

import (
	"context"
	"fmt"
	"path"
	"time"

	"alsbot/executor"
	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file guards the offload: the step that removes a backup's file from its node, so that only its copies remain.

// copyChecksBefore returns the steps directly before step i that read copies of a backup, to check that they are intact.
func copyChecksBefore(r *runs.Run, i int) []runs.StepRecord {
	first := i
	for first > 0 && r.Steps[first-1].Step.Copy != nil {
		first--
	}
	return r.Steps[first:i]
}

// resetCopyReadings makes a resumed run check a backup's copies again before it removes the original from its node (an offload).
// The copies may have changed while alsbot was stopped.
func resetCopyReadings(r *runs.Run) {
	for i, s := range r.Steps {
		_, offloads := backup.Offloads(s.Step)
		isPending := !s.Sent && s.Ended.IsZero()
		if !offloads || !isPending {
			continue
		}

		readings := copyChecksBefore(r, i)
		for k, old := range readings {
			readings[k] = runs.StepRecord{Step: old.Step, ID: old.ID, Blob: old.Blob}
		}
	}
}

// skipUnsafeOffload ends step i without sending it, if the step removes a backup's original from its node (an offload), and that is no
// longer safe. It is safe if each location of the present config has just shown an intact copy, keep_on_host is unchanged, and no
// request needs the file.
func (w *Worker) skipUnsafeOffload(ctx context.Context, r *runs.Run, i int) (skipped bool, err error) {
	id, offloads := backup.Offloads(r.Steps[i].Step)
	if !offloads {
		return false, nil
	}

	readings, err := w.results(ctx, runs.Run{Steps: copyChecksBefore(r, i)})
	if err != nil {
		return false, err
	}

	archive, _ := archives.Recorded(r.Cluster, id) // The plan was made from this record.
	var isHeld bool
	if err := w.Store.View(ctx, func(tx store.Tx) (err error) {
		isHeld, err = runs.IsBackupHeld(tx, archive)
		return err
	}); err != nil {
		return false, err
	}

	c, _ := w.Config.Cluster(r.Request.Cluster)
	isStillDue := !isHeld && w.Config.KeepOnHostNow(c) == r.Cluster.KeepOnHost
	if isStillDue && backup.HasCopies(archive, c.Backup.Fetch, readings) {
		return false, nil
	}

	r.Steps[i].Started = time.Now().UTC().Round(0)
	return true, w.endStep(ctx, r, i, executor.Exit{State: executor.Finished}, nil)
}

// readCopyForRun reads a copy of a backup to its end. For a prune, it also checks the record that is stored next to the copy, and that
// the copy will stay readable. The copy will then be all that is left of the backup.
func (co Courier) readCopyForRun(ctx context.Context, r runs.Run, c config.Cluster, backupCopy backups.Copy) (copies.ReadResult, error) {
	result, err := copies.Read(ctx, co.Config, c, backupCopy)
	if err != nil {
		return result, err
	}
	if result.State != copies.Whole || r.Request.Operation != backup.Prune.Name {
		return result, nil
	}

	dir, err := offsite.Open(co.Config, backupCopy.Dir())
	if err != nil {
		return result, err
	}

	// A recovery needs the record. The record also lets a node notice if the copy is the node's own file.
	if _, err := dir.Read(ctx, path.Base(backupCopy.Place)); err != nil {
		return result, fmt.Errorf("reading the record of %s: %w", backupCopy.Place, err)
	}
	return result, copies.Dependable(ctx, co.Config, c, backupCopy)
}
