package planner

import (
	"context"
	"errors"

	"alsbot/internal/model"
	"alsbot/internal/planning/judge"
	"alsbot/internal/records/leftroles"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// closeRoleItems closes the open items about ALS roles whose cause a plan's checks have found gone. The cluster gets the new records.
func (p *Planner) closeRoleItems(ctx context.Context, c *model.Cluster, seen model.Results) error {
	if len(seen) == 0 || !leftroles.Any(c.History.Machines) {
		return nil
	}

	roles := judge.Counts(*c, seen).Roles
	return p.Store.Update(ctx, func(tx store.Tx) error {
		err := errors.Join(runs.RecordRestarts(tx, *c, seen), leftroles.RecordRunning(tx, *c, roles))
		records, unread := machinestore.Of(tx, c.Name)
		c.History.Machines = records
		c.History.OldCode = leftroles.OldCode(records)
		return errors.Join(err, unread)
	})
}
