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

// findUnprotectedData searches a cluster's hosts for data without a backup, at the end of `backups` and of a scheduled backup of all
// hosts. It skips the hosts that were unreachable for the run.
func (w *Worker) findUnprotectedData(ctx, probing context.Context, r runs.Run, results model.Results) error {
	takesAll := r.Request.Operation == archives.TakeSources && !r.Request.Has(model.FlagNode) && !archives.IsSelective(r.Request)
	isNightly := r.By.Source == runs.FromSchedule && takesAll
	if !isNightly && !backup.ShowsSeries(r.Request, r.Cluster) {
		return nil
	}

	var unreachable []string
	for _, result := range results {
		if result.Unreachable || result.Cause == cause.Unreachable {
			unreachable = append(unreachable, result.Node)
		}
	}

	return w.Surveyor.Survey(ctx, probing, r.Request.Cluster, time.Now(), unreachable)
}
