package housekeeping

import (
	"context"
	"errors"
	"time"

	"alsbot/internal/runs"
	"alsbot/jobs/housekeeping/snapshots"
	"alsbot/store"
)

// takeSnapshots writes a snapshot of the store to each location whose last snapshot is a day old, or failed.
func (hk *Housekeeper) takeSnapshots(ctx context.Context) error {
	var due []string
	err := hk.st.View(ctx, func(tx store.Tx) (err error) {
		due, err = snapshots.Due(tx, hk.cfg, time.Now())
		return err
	})
	if err != nil || len(due) == 0 {
		return err
	}

	taken, err := snapshots.Take(ctx, hk.cfg, hk.st, runs.System, due)
	for _, warning := range taken.Warnings {
		hk.log.Warn("removing old snapshots", "reason", warning)
	}

	// The alerts are updated after an error too, because a failed snapshot is one of alsbot's own problems.
	return errors.Join(err, hk.updateOwnAlerts(ctx))
}
