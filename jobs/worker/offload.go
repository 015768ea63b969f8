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

// This file guards the step that removes a backup's file from its node in favor of its copies.

// readingsBefore returns the steps that read copies just before step i.
func readingsBefore(r *runs.Run, i int) []runs.StepRecord {
	first := i
	for first > 0 && r.Steps[first-1].Step.Copy != nil {
		first--
	}
	return r.Steps[first:i]
}

// readCopiesAnew forgets the readings for the removals that haven't been sent. The copies may have changed while alsbot was stopped.
func readCopiesAnew(r *runs.Run) {
	for i, s := range r.Steps {
		if _, offloads := backup.Offloads(s.Step); !offloads || s.Sent || !s.Ended.IsZero() {
			continue
		}
		readings := readingsBefore(r, i)
		for k, old := range readings {
			readings[k] = runs.StepRecord{Step: old.Step, ID: old.ID, Blob: old.Blob}
		}
	}
}

// skipUnsafeOffload ends such a step without sending it, unless each location of the present config has just shown an intact copy,
// and no request has come to need the file.
func (w *Worker) skipUnsafeOffload(ctx context.Context, r *runs.Run, i int) (skipped bool, err error) {
	id, offloads := backup.Offloads(r.Steps[i].Step)
	if !offloads {
		return false, nil
	}

	readings, err := w.results(ctx, runs.Run{Steps: readingsBefore(r, i)})
	if err != nil {
		return false, err
	}

	a, _ := archives.Recorded(r.Cluster, id) // The plan was made from this record.
	var isHeld bool
	if err := w.Store.View(ctx, func(tx store.Tx) (err error) {
		isHeld, err = runs.IsBackupHeld(tx, a)
		return err
	}); err != nil {
		return false, err
	}

	in, _ := w.Config.Cluster(r.Request.Cluster)
	if !isHeld && w.Config.KeepOnHostNow(in) == r.Cluster.KeepOnHost && backup.HasCopies(a, in.Backup.Fetch, readings) {
		return false, nil
	}

	r.Steps[i].Started = time.Now().UTC().Round(0)
	return true, w.endStep(ctx, r, i, executor.Exit{State: executor.Finished}, nil)
}

// readFor reads a copy for a run. A prune demands more than that the copy is readable today, because the copy will be all that is left.
func (co Courier) readFor(ctx context.Context, r runs.Run, in config.Cluster, one backups.Copy) (copies.ReadResult, error) {
	found, err := copies.Read(ctx, co.Config, in, one)
	if err != nil || found.State != copies.Whole || r.Request.Operation != backup.Prune.Name {
		return found, err
	}

	place, err := offsite.Open(co.Config, one.Dir())
	if err != nil {
		return found, err
	}

	// A recovery needs the record. It also shows a node that the copy is the node's own file.
	if _, err := place.Read(ctx, path.Base(one.Place)); err != nil {
		return found, fmt.Errorf("reading the record of %s: %w", one.Place, err)
	}
	return found, copies.Dependable(ctx, co.Config, in, one)
}
