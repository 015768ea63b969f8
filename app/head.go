package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/present/changes"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// headOf returns the file beside the store that identifies the last entry of the audit log.
func headOf(cfg *config.Config) auditlog.HeadFile { return changes.HeadFile(cfg) }

// noteRestored reports in the log, the audit log and the channels if the store isn't the one that alsbot last used. lost is true if
// the store's file was missing. After a restore, the engine requires a new approval for earlier requests.
func noteRestored(cfg *config.Config, st store.Store, lost bool, log *slog.Logger) error {
	head := headOf(cfg)
	ctx := context.Background()

	// The error wraps ErrHead if the audit log lacks the entry that the head file names.
	err := head.Check(ctx, st)
	if lost && err == nil {
		err = fmt.Errorf("%w: its file was gone", auditlog.ErrHead)
	}

	if !errors.Is(err, auditlog.ErrHead) {
		return err
	}

	return head.Restored(ctx, st, err.Error(), func(tx store.Tx, last time.Time) error {
		text := "⚠️ alsbot's store was missing, so alsbot started with an empty one. It knows no earlier runs, requests or backups. " +
			"To get them back, stop alsbot and run `alsbot recover`."
		if !last.IsZero() {
			text = fmt.Sprintf("⚠️ alsbot's store was restored, as of %s. Changes that hadn't begun then need a new approval. "+
				"Schedules are as they were: to check, type `schedule list`.",
				last.UTC().Format("2006-01-02 15:04 MST"))
		}
		log.Warn(text, "why", err)
		return postInChannels(tx, cfg, text)
	})
}

// VerifyAudit checks the audit log against the records, against the given head, and against the head file beside the store.
// The error contains the failures of all three checks.
func VerifyAudit(ctx context.Context, cfg *config.Config, st store.Store, head auditlog.AuditHead) (runs.Verified, error) {
	verified, err := runs.VerifyAudit(ctx, st, head)
	headFileErr := headOf(cfg).Check(ctx, st)
	return verified, errors.Join(err, headFileErr)
}

// KeepHead updates the head file after the store was written without the bot. A store that doesn't match the file is left for the
// next start to report.
func KeepHead(cfg *config.Config, st store.Store) error {
	err := headOf(cfg).Keep(context.Background(), st)
	if errors.Is(err, auditlog.ErrHead) {
		return nil
	}
	return err
}

// logHeadFileState logs that the head file can't be written or, if err is nil, that it can be written again.
func (a *App) logHeadFileState(err error) {
	if err != nil {
		a.log.Error("the head of the audit log beside the store lags behind", "error", err)
		return
	}
	a.log.Info("the head of the audit log is kept beside the store again")
}
