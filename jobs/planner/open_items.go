package planner

import (
	"context"

	"alsbot/internal/health/report"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// AddOpenItems loads into a run what its record doesn't keep: the services of its cluster's hosts, and the cluster's open items, such as
// pending reboots. A cluster that has left the config has none.
func (p *Planner) AddOpenItems(ctx context.Context, r *runs.Run) error {
	c, isConfigured := p.Config.Cluster(r.Request.Cluster)
	if !isConfigured {
		return nil
	}

	return p.Store.View(ctx, func(tx store.Tx) error {
		machines, err := machinestore.States(tx, c.Name)
		if err != nil {
			return err
		}

		r.Cluster.History.Services = machines.Services()
		r.Cluster.History.Open, err = report.ItemsFor(tx, p.Config, c, r.Request)
		return err
	})
}
