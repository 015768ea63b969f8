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

// offload starts the prune that backup.keep_on_host needs, if one is due. It may come days after its backup, so it obeys a freeze.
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
