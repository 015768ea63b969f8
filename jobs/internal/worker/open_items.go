package worker

import (
	"context"

	"alsbot/internal/machine"
	"alsbot/report"
	"alsbot/store"
)

// openItems returns the open items of a cluster's machines, which a run's record doesn't keep. A cluster that has left the config has none.
func (w *Worker) openItems(ctx context.Context, cluster string) (items []machine.Shown, err error) {
	in, configured := w.Config.Cluster(cluster)
	if !configured {
		return nil, nil
	}
	err = w.Store.View(ctx, func(tx store.Tx) error {
		items, err = report.OpenItems(tx, w.Config, in)
		return err
	})
	return items, err
}
