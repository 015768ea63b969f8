package worker

import (
	"context"
	"strings"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/capacity"
	"alsbot/internal/backup/copies"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/runs"
	"alsbot/store"
)

// warnOfSpace adds a warning to the verdict of a successful backup if the backups that retention keeps won't fit on a disk.
func (w *Worker) warnOfSpace(ctx context.Context, r runs.Run, results model.Results, v *model.Verdict) error {
	c, isConfigured := w.Config.Cluster(r.Request.Cluster)
	files := recurringFiles(r, *v)
	tookBackups := len(files) > 0 && v.Outcome == model.Succeeded
	isPartial := archives.IsSelective(r.Request) || stacks.IsUpdate(r.Request) // The forecast needs the files of a whole night.
	if !isConfigured || !tookBackups || isPartial {
		return nil
	}

	var round capacity.Round
	err := w.Store.View(ctx, func(tx store.Tx) error {
		records, err := runs.Backups(tx, c.Name)
		if err != nil {
			return err
		}
		round = capacity.NewRound(files, records)
		return nil
	})
	if err != nil {
		return err
	}

	var directories []capacity.Disk
	for _, dir := range c.Backup.Fetch {
		if free := copies.Free(dir); free >= 0 { // The free space of a bucket, or of a disk that hangs, is unknown.
			directories = append(directories, round.Directory(dir, free-backup.ReservedSpace))
		}
	}

	nodeDisks := round.Nodes(backup.SpaceAfter(r.Request, results))
	for _, f := range capacity.Findings(c.Backup, nodeDisks, directories) {
		v.WarnUntilFixed(f)
	}

	return nil
}

// recurringFiles returns the verified backup files that a run made and that later runs will make again, for a forecast of disk space.
// It omits those of a person's special request, such as an export of chosen contents.
func recurringFiles(r runs.Run, v model.Verdict) (files []backups.Archive) {
	for _, archive := range v.Archives {
		// An archive has no run's ID until it is recorded.
		isNew := archive.Run == ""
		if !isNew || archive.Verdict != backups.Verified {
			continue
		}

		archive.Operation = r.Request.Operation
		archive.Begun = r.Started
		archive.Contents = archives.Contents(r.Request)
		// A hook or a procedure made the file.
		if archive.File != "" {
			archive.Contents = strings.Join(r.Request.Args, " ")
		}

		isFullBackup := archive.Whole() && len(r.Request.Args) == 0
		if r.Cluster.Scheduled || archive.Source != nil || isFullBackup {
			files = append(files, archive)
		}
	}

	return files
}
