package planner

import (
	"context"
	"errors"

	"alsbot/internal/health/report"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// AddOpenItems gives a run's cluster its open items and its hosts' services, which the run's record doesn't keep.
// A cluster that has left the config has none.
func (p *Planner) AddOpenItems(ctx context.Context, r *runs.Run) error {
	in, configured := p.Config.Cluster(r.Request.Cluster)
	if !configured {
		return nil
	}
	return p.Store.View(ctx, func(tx store.Tx) (err error) {
		machines, unread := machinestore.States(tx, in.Name)
		r.Cluster.History.Services = machines.Services()
		r.Cluster.History.Open, err = report.ItemsFor(tx, p.Config, in, r.Request)
		return errors.Join(err, unread)
	})
}
