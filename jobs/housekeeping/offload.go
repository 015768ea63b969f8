package housekeeping

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/store"
)

// offload starts a run that removes already copied backups from their hosts, if backup.keep_on_host makes one due.
// The run may come days after the backup, so it doesn't start during a freeze, which is a period in which changes are forbidden.
func (hk *Housekeeper) offload(ctx context.Context, c config.Cluster) error {
	if hk.cfg.KeepOnHostNow(c) == 0 {
		return nil
	}

	runID := ""
	err := hk.st.Update(ctx, func(tx store.Tx) error {
		freezes, err := report.FreezesOn(tx, hk.cfg, c, time.Now())
		if err != nil {
			return err
		}

		// Backups is true for a freeze that still allows backups.
		blocksBackups := func(f report.Freeze) bool { return !f.Backups }
		if slices.ContainsFunc(freezes, blocksBackups) {
			return nil
		}

		r, isDue, err := followup.Offload(tx, c, time.Now())
		if err != nil || !isDue {
			return err
		}
		runID = r.ID
		return runs.Create(tx, r)
	})
	if err != nil {
		return err
	}

	if runID != "" {
		hk.engine.Kick(runID)
	}
	return nil
}
