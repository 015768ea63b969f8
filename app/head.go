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

// noteRestored reports in the log, the audit log and the Slack channels if the store isn't the one that alsbot last used. For example,
// somebody may have restored an older snapshot. lost is true if the store's file was missing. After a restore, the engine requires a
// new approval for earlier requests.
func noteRestored(cfg *config.Config, st store.Store, lost bool, log *slog.Logger) error {
	head := headOf(cfg)
	ctx := context.Background()

	// The head file beside the store names the audit log's last entry. The error wraps ErrHead if the log lacks that entry.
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
			// last is the time of the audit log's last entry. It is zero for an empty store.
		if !last.IsZero() {
			text = fmt.Sprintf("⚠️ alsbot's store was restored, as of %s. Changes that hadn't begun then need a new approval. "+
				"Schedules are as they were: to check, type `schedule list`.",
				last.UTC().Format("2006-01-02 15:04 MST"))
		}
		log.Warn(text, "why", err)
		return postInChannels(tx, cfg, text)
	})
}

// VerifyAudit checks that the audit log matches the records of runs, and that it still contains two entries. One is head, which somebody
// noted earlier, and which may be zero. The other is the entry that the head file beside the store names.
// The error contains the failures of all three checks.
func VerifyAudit(ctx context.Context, cfg *config.Config, st store.Store, head auditlog.AuditHead) (runs.Verified, error) {
	verified, err := runs.VerifyAudit(ctx, st, head)
	headFileErr := headOf(cfg).Check(ctx, st)
	return verified, errors.Join(err, headFileErr)
}

// KeepHead updates the head file, which names the audit log's last entry, after a command wrote to the store without the bot.
// If the store lacks the entry that the file names, the file stays as it is, so that the next start reports the mismatch.
func KeepHead(cfg *config.Config, st store.Store) error {
	err := headOf(cfg).Keep(context.Background(), st)
	if errors.Is(err, auditlog.ErrHead) {
		return nil
	}
	return err
}

// logHeadFileState logs that the head file, which names the audit log's last entry, can't be written. If err is nil, it logs that the
// file can be written again.
func (a *App) logHeadFileState(err error) {
	if err != nil {
		a.log.Error("the head of the audit log beside the store lags behind", "error", err)
		return
	}
	a.log.Info("the head of the audit log is kept beside the store again")
}
