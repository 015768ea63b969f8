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
	"alsbot/internal/runs"
	"alsbot/store"
)

// warnOfSpace adds a warning to the verdict of a successful backup if retention won't fit on a disk.
func (w *Worker) warnOfSpace(ctx context.Context, r runs.Run, results model.Results, v *model.Verdict) error {
	in, isConfigured := w.Config.Cluster(r.Request.Cluster)
	files := recurringFiles(r, *v)
	if !isConfigured || len(files) == 0 || v.Outcome != model.Succeeded {
		return nil
	}

	var round capacity.Round
	if err := w.Store.View(ctx, func(tx store.Tx) error {
		records, err := runs.Backups(tx, in.Name)
		round = capacity.NewRound(files, records)
		return err
	}); err != nil {
		return err
	}

	var directories []capacity.Disk
	for _, where := range in.Backup.Fetch {
		if free := copies.Free(where); free >= 0 { // The room of a bucket, or of a disk that hangs, is unknown.
			directories = append(directories, round.Directory(where, free-backup.ReservedSpace))
		}
	}

	for _, f := range capacity.Findings(in.Backup, round.Nodes(backup.SpaceAfter(r.Request, results)), directories) {
		v.WarnUntilFixed(f)
	}

	return nil
}

// recurringFiles returns the verified files that a run has made, unless a person has asked for something special, which won't recur.
func recurringFiles(r runs.Run, v model.Verdict) (files []backups.Archive) {
	for _, a := range v.Archives {
		if a.Run != "" || a.Verdict != backups.Verified {
			continue
		}

		a.Operation = r.Request.Operation
		a.Begun = r.Started
		a.Contents = archives.Contents(r.Request)
		if a.File != "" {
			a.Contents = strings.Join(r.Request.Args, " ")
		}
		if r.Cluster.Scheduled || a.Source != nil || a.Whole() && len(r.Request.Args) == 0 {
			files = append(files, a)
		}
	}

	return files
}
