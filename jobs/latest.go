package jobs

import (
	"cmp"
	"context"

	"alsbot/als"
	"alsbot/runs"
	"alsbot/store"
)

// withBackupID returns a run whose request has the ID of a backup in place of `latest`.
func (p *planner) withBackupID(ctx context.Context, r runs.Run) (runs.Run, error) {
	op, _ := p.all.Find(r.Request.Operation)
	if !op.NamesLatest(r.Request) || op.Definition != r.Request.Definition { // buildPlan refuses a changed procedure
		return r, nil
	}
	cluster, err := p.clusterOf(ctx, op, r)
	if ctx.Err() != nil {
		return r, errDecided // alsbot stops, and the next start plans again
	}
	if err != nil {
		return r, err
	}
	req, err := op.WithBackupID(r.Request, cluster)
	if err != nil {
		return r, err
	}
	r.Typed, r.Text, r.Request = r.Text, als.Command(req), req
	return r, nil
}

// settleLatest stores the ID of the backup that a new run names as `latest`, before the run is planned. From then on the run
// is about that backup, however long it waits, and retention keeps the backup.
func (p *planner) settleLatest(ctx context.Context, r runs.Run) (runs.Run, error) {
	settled, err := p.withBackupID(ctx, r)
	if err != nil || settled.Text == r.Text {
		return r, err
	}
	_, err = p.ledger.Transition(ctx, r.ID, runs.System, func(_ store.Tx, r *runs.Run) error {
		if r.State != runs.Planned {
			return runs.ErrUnchanged // cancelled meanwhile
		}
		r.Typed, r.Text, r.Request = settled.Typed, settled.Text, settled.Request
		return nil
	})
	return settled, err
}

// asRequested returns a run's command as it was requested, with `latest` if it had that word.
func asRequested(r runs.Run) string { return cmp.Or(r.Typed, r.Text) }
