package worker

import (
	"context"
	"errors"
	"time"

	"alsbot/als"
	"alsbot/internal/ops/status"
	"alsbot/internal/records/machinestore"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// addOpenItems gives a run's cluster its open items and its hosts' services, which the run's record doesn't keep.
// A cluster that has left the config has none.
func (w *Worker) addOpenItems(ctx context.Context, r *runs.Run) error {
	in, configured := w.Config.Cluster(r.Request.Cluster)
	if !configured {
		return nil
	}
	return w.Store.View(ctx, func(tx store.Tx) (err error) {
		machines, unread := machinestore.States(tx, in.Name)
		r.Cluster.History.Services = machines.Services()
		r.Cluster.History.Open, err = report.OpenItems(tx, w.Config, in)
		// Only the screens of `status` and `nodes` say what is on plan. Without an outlook, they warn of each item.
		if len(r.Cluster.History.Open) > 0 && als.OperationOf(r.Request).Family == status.Status.Family {
			if known, unknown := report.ReadWhole(tx, w.Config, in, time.Now()); unknown == nil {
				r.Cluster.History.Open = known.Items
			}
		}
		return errors.Join(err, unread)
	})
}
