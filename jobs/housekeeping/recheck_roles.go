package housekeeping

import (
	"context"
	"errors"
	"fmt"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/records/readings"
	"alsbot/internal/runs"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// rechecks holds when to check the roles that a run has restarted once more. A role that ran at the run's end may crash soon after.
var rechecks = store.Bucket[time.Time]{Name: "second.looks"} // The key is the run's ID.

const (
	recheckAfter = 30 * time.Second
	recheckEvery = 5 * time.Second
	// recheckBy is how late a recheck may be, for example after alsbot was down, and still say something about the run.
	recheckBy = 10 * time.Minute
)

// planRecheck is the EndHook that plans a recheck for a run that restarted roles and didn't fail.
func planRecheck(tx store.Tx, r *runs.Run) error {
	hasRestarted := r.Effect == model.Restart && !r.Request.Dry && len(r.Steps) > 0
	if !hasRestarted || r.Cluster.IsHosts() || (r.State != runs.Succeeded && r.State != runs.Unconfirmed) {
		return nil
	}
	return rechecks.Put(tx, r.ID, r.Ended.Add(recheckAfter))
}

// recheckRoles performs the rechecks that are due. It reports whether any recheck was planned.
func (hk *Housekeeper) recheckRoles(ctx context.Context) (pending bool, _ error) {
	var due []string
	if err := hk.st.View(ctx, func(tx store.Tx) error {
		return rechecks.Scan(tx, store.Range{}, func(id string, at time.Time) bool {
			pending = true
			if !time.Now().Before(at) {
				due = append(due, id)
			}
			return len(due) < pruneAtOnce
		})
	}); err != nil {
		return pending, err
	}

	var bad error
	for _, id := range due {
		bad = errors.Join(bad, hk.recheckRun(ctx, id))
	}

	return pending, bad
}

// recheckRun reads the roles again after a run. If some have failed since, that is stored with the run and posted in its thread.
// The result is dropped if another run has changed the cluster in the meantime.
func (hk *Housekeeper) recheckRun(ctx context.Context, id string) error {
	r, _, err := hk.ledger.Load(ctx, id)
	if err != nil {
		return err
	}

	began := time.Now().UTC().Round(0)
	fallen := ""
	if r.Plan != nil && began.Sub(r.Ended) < recheckAfter+recheckBy {
		fallen, err = hk.fallenSince(ctx, r)
	}

	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		hk.log.Debug("looking again at what a run restarted", "run", id, "error", err)
	}

	_, err = hk.ledger.Transition(ctx, id, runs.System, func(tx store.Tx, r *runs.Run) error {
		if fallen == "" {
			return rechecks.Delete(tx, id)
		}

		lastChange, err := runs.LastChange(tx, r.Request.Cluster)
		holder, bad := runs.Holder(tx, r.Request.Cluster, id) // The holder is another run that is running or lost there.
		err = errors.Join(err, bad, rechecks.Delete(tx, id))
		if lastChange != id || holder != "" {
			return err
		}

		text := fmt.Sprintf("%s after run %s (%s) ended, %s. To see all roles, type `status @%s`; for the cause, `logs @%s`.",
			began.Sub(r.Ended).Round(time.Second), id, r.Brief(), fallen, r.Request.Cluster, r.Request.Cluster)
		r.Rechecked = &runs.Later{At: began, Text: text}
		cluster := readings.Cluster{Name: r.Request.Cluster, Core: r.Cluster.Core}
		return errors.Join(err, cluster.SeeFallen(tx, readings.Event{Run: id, At: began}, text),
			runs.Record(tx, runs.System, "looked again", id, text),
			runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: id}),
			runs.Post(tx, runs.Outgoing{Kind: runs.PostFollowUp, Run: id, Text: text}))
	})

	return err
}

// fallenSince says which roles have failed since a run ended, or returns "".
func (hk *Housekeeper) fallenSince(ctx context.Context, r runs.Run) (string, error) {
	t, err := hk.prober.Target(r.Cluster, model.Core)
	if err != nil || r.Plan.Moved(reach.TargetOf(model.Core, t)) != "" { // The config may now name another machine.
		return "", err
	}
	seen, err := hk.prober.Probe(ctx, r.Cluster, probe.RoleProbes(r.Cluster))
	if err != nil {
		return "", err
	}
	return probe.Fallen(r.Cluster, *r.Plan, seen)
}
