package planner

import (
	"context"

	"alsbot/internal/model"
	"alsbot/internal/planning/judge"
	"alsbot/internal/records/leftroles"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// closeRoleItems clears the notes that an ALS role is down or needs a restart after a patch, if a plan's checks show that this is over.
// It puts the updated records into c.
func (p *Planner) closeRoleItems(ctx context.Context, c *model.Cluster, seen model.Results) error {
	if len(seen) == 0 || !leftroles.Any(c.History.Machines) {
		return nil
	}

	roles := judge.Counts(*c, seen).Roles
	return p.Store.Update(ctx, func(tx store.Tx) error {
		if err := runs.RecordRestarts(tx, *c, seen); err != nil {
			return err
		}
		if err := leftroles.RecordRunning(tx, *c, roles); err != nil {
			return err
		}

		records, err := machinestore.Of(tx, c.Name)
		if err != nil {
			return err
		}

		c.History.Machines = records
		c.History.OldCode = leftroles.OldCode(records)
		return nil
	})
}
