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

// rechecks contains the times at which to check again the roles that a run restarted. A role that was running at the end of the run may
// crash soon after.
var rechecks = store.Bucket[time.Time]{Name: "second.looks"} // The key is the run's ID.

const (
	recheckAfter = 30 * time.Second
	recheckEvery = 5 * time.Second
	// recheckBy is how late a recheck may be, for example after alsbot was down, and still say something about the run.
	recheckBy = 10 * time.Minute
)

// planRecheck is called when a run ends. If the run restarted services of an ALS cluster and didn't fail, it plans a second check of
// them, because a service may crash soon after its start.
func planRecheck(tx store.Tx, r *runs.Run) error {
	hasRestarted := r.Effect == model.Restart && !r.Request.Dry && len(r.Steps) > 0
	hasEndedWell := r.State == runs.Succeeded || r.State == runs.Unconfirmed
	if !hasRestarted || !hasEndedWell || r.Cluster.IsHosts() {
		return nil
	}
	return rechecks.Put(tx, r.ID, r.Ended.Add(recheckAfter))
}

// recheckRoles checks a second time the ALS services that recent runs restarted, for each run whose check is due.
// pending is true if any such check was planned, whether it is due or not.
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

	var errs []error // One run's failure doesn't stop the other rechecks.
	for _, id := range due {
		errs = append(errs, hk.recheckRun(ctx, id))
	}

	return pending, errors.Join(errs...)
}

// recheckRun checks the services of an ALS cluster, called roles, a second time after a run restarted them. If some failed since, that is
// stored with the run and posted in its thread. The result is dropped if another run changed the cluster in the meantime.
// The check isn't repeated, even if the roles can't be read.
func (hk *Housekeeper) recheckRun(ctx context.Context, id string) error {
	r, _, err := hk.ledger.Load(ctx, id)
	if err != nil {
		return err
	}

	began := time.Now().UTC().Round(0)
	failedRoles := ""
	isInTime := began.Sub(r.Ended) < recheckAfter+recheckBy
	if r.Plan != nil && isInTime {
		failedRoles, err = hk.describeFailedRoles(ctx, r)
	}
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		hk.log.Debug("looking again at what a run restarted", "run", id, "error", err)
	}

	_, err = hk.ledger.Transition(ctx, id, runs.System, func(tx store.Tx, r *runs.Run) error {
		if err := rechecks.Delete(tx, id); err != nil {
			return err
		}
		if failedRoles == "" {
			return nil
		}
		return recordFailedRoles(tx, r, failedRoles, began)
	})

	return err
}

// recordFailedRoles stores with a run, and posts, that ALS roles crashed soon after the run restarted them. failedRoles is a clause that
// names them, and at is the time of the check. It does nothing if another run changed the cluster since, or is changing it.
func recordFailedRoles(tx store.Tx, r *runs.Run, failedRoles string, at time.Time) error {
	lastChange, err := runs.LastChange(tx, r.Request.Cluster)
	if err != nil {
		return err
	}
	holder, err := runs.Holder(tx, r.Request.Cluster, r.ID) // The holder is another run that is running or lost there.
	if err != nil {
		return err
	}
	if lastChange != r.ID || holder != "" {
		return nil
	}

	text := fmt.Sprintf("%s after run %s (%s) ended, %s. To see all roles, type `status @%s`; for the cause, `logs @%s`.",
		at.Sub(r.Ended).Round(time.Second), r.ID, r.Brief(), failedRoles, r.Request.Cluster, r.Request.Cluster)
	r.Rechecked = &runs.Later{At: at, Text: text}

	cluster := readings.Cluster{Name: r.Request.Cluster, Core: r.Cluster.Core}
	if err := cluster.SeeFallen(tx, readings.Event{Run: r.ID, At: at}, text); err != nil {
		return err
	}
	if err := runs.Record(tx, runs.System, "looked again", r.ID, text); err != nil {
		return err
	}
	return postAll(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}, runs.Outgoing{Kind: runs.PostFollowUp, Run: r.ID, Text: text})
}

// describeFailedRoles reads the roles, and returns a clause that says which failed since a run ended. It returns "" if none did.
func (hk *Housekeeper) describeFailedRoles(ctx context.Context, r runs.Run) (string, error) {
	core, err := hk.prober.Target(r.Cluster, model.Core)
	if err != nil {
		return "", err
	}
	if r.Plan.Moved(reach.TargetOf(model.Core, core)) != "" { // The config now names another machine.
		return "", nil
	}

	results, err := hk.prober.Probe(ctx, r.Cluster, probe.RoleProbes(r.Cluster))
	if err != nil {
		return "", err
	}
	return probe.RolesDownAgain(r.Cluster, *r.Plan, results)
}
