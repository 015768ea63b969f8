package worker

import (
	"context"

	"alsbot/internal/backup"
	"alsbot/internal/runs"
	"alsbot/store"
)

// recordRollbackExport records the backup that is taken just before a restore, if step i completed it. The record can't wait for the
// run's end: a run whose restore has an unknown outcome is never judged, and people need that backup most then.
func (w *Worker) recordRollbackExport(ctx context.Context, r runs.Run, i int) error {
	if !backup.NamesArchiveBeforeRestore(r.Steps[i].Step) {
		return nil
	}

	results, err := w.results(ctx, r)
	if err != nil {
		return err
	}

	archive, _ := backup.ArchiveBeforeRestore(r.Cluster, results)
	if archive.Path == "" {
		return nil
	}

	return w.Store.Update(ctx, func(tx store.Tx) error { return runs.AddExportBeforeRestore(tx, &r, archive) })
}
