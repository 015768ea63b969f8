package worker

import (
	"context"

	"alsbot/internal/backup"
	"alsbot/internal/runs"
	"alsbot/store"
)

// recordRollbackExport stores the export that precedes a restore, if step i completed that export. The record can't wait for the verdict:
// a run whose import is lost gets no verdict, and people need the export most then.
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
