package worker

import (
	"context"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/runs"
)

// survey looks for data without a backup, at the end of `backups` and of a scheduled backup.
func (w *Worker) survey(ctx, probing context.Context, r runs.Run, results model.Results) error {
	isNightly := r.By.Source == runs.FromSchedule && r.Request.Operation == archives.TakeSources && !r.Request.Has(model.FlagNode)
	if !isNightly && !backup.ShowsSeries(r.Request, r.Cluster) {
		return nil
	}

	var silent []string
	for _, res := range results {
		if res.Unreachable || res.Cause == cause.Unreachable {
			silent = append(silent, res.Node)
		}
	}

	return w.Surveyor.Survey(ctx, probing, r.Request.Cluster, time.Now(), silent)
}
