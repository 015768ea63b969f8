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

// readingsBefore returns the steps that read copies just before step i.
func readingsBefore(r *runs.Run, i int) []runs.StepRecord {
	first := i
	for first > 0 && r.Steps[first-1].Step.Copy != nil {
		first--
	}
	return r.Steps[first:i]
}

// resetCopyReadings resets the steps that read copies before each offload that hasn't been sent, so that they run again. The copies
// may have changed while alsbot was stopped.
func resetCopyReadings(r *runs.Run) {
	for i, s := range r.Steps {
		_, offloads := backup.Offloads(s.Step)
		isPending := !s.Sent && s.Ended.IsZero()
		if !offloads || !isPending {
			continue
		}

		readings := readingsBefore(r, i)
		for k, old := range readings {
			readings[k] = runs.StepRecord{Step: old.Step, ID: old.ID, Blob: old.Blob}
		}
	}
}

// skipUnsafeOffload ends step i without sending it, if the step is an offload that is no longer safe. An offload is safe if each
// location of the present config has just shown an intact copy, keep_on_host is unchanged, and no request needs the file.
func (w *Worker) skipUnsafeOffload(ctx context.Context, r *runs.Run, i int) (skipped bool, err error) {
	id, offloads := backup.Offloads(r.Steps[i].Step)
	if !offloads {
		return false, nil
	}

	readings, err := w.results(ctx, runs.Run{Steps: readingsBefore(r, i)})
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

// readFor reads a copy for a run. For a prune, it also checks the copy's record, and that the copy will stay readable, because the
// copy will be all that is left of the backup.
func (co Courier) readFor(ctx context.Context, r runs.Run, c config.Cluster, backupCopy backups.Copy) (copies.ReadResult, error) {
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
