package jobs

import (
	"context"
	"errors"
	"time"

	"alsbot/als"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// Watched returns what is known of a configured cluster; a cluster that the
// config does not name is a NotClusterError.
func (b *forms) Watched(ctx context.Context, cluster string) (w report.Cluster, err error) {
	c, ok := b.cfg.Cluster(cluster)
	if !ok {
		return w, &NotClusterError{cluster}
	}
	return w, b.st.View(ctx, func(tx store.Tx) (err error) {
		if w, err = report.Read(tx, b.cfg, c, time.Now()); err != nil {
			return err
		}
		return w.ReadLooks(tx)
	})
}

// recordReading records what a part of a run has seen of a cluster: d, and kato's history.
func (p *planner) recordReading(ctx context.Context, run string, c als.Cluster, d als.Data, seen als.Results) error {
	if d.Roles == nil && d.Patches == nil && d.Maintenance == "" && len(c.History.OldCode) == 0 {
		return nil
	}
	return p.st.Update(ctx, func(tx store.Tx) error {
		err := errors.Join(runs.RecordRestarts(tx, c, seen), report.RecordLook(tx, run, c, d))
		if d.Maintenance != "" && len(seen) > 0 {
			err = errors.Join(err, report.RecordMode(tx, run, c.Name, d.Maintenance, seen[0].Began))
		}
		return err
	})
}

// NotClusterError is a cluster that the config does not name.
type NotClusterError struct{ Name string }

func (n *NotClusterError) Error() string { return "the config names no cluster " + n.Name }
