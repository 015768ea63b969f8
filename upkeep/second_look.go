package upkeep

import (
	"context"
	"errors"
	"fmt"
	"time"

	"alsbot/als"
	"alsbot/jobs"
	"alsbot/runs"
	"alsbot/store"
)

// secondLooks holds when to look again at what a run restarted: a role that ran
// at the run's end may have fallen since.
var secondLooks = store.Bucket[time.Time]{Name: "second.looks"} // run ID

const (
	secondLookAfter = 30 * time.Second
	secondLookEvery = 5 * time.Second
	// secondLookBy is how long after it was due a second look still says
	// something of the run: alsbot may have been down.
	secondLookBy = 10 * time.Minute
)

// planSecondLook is the EndHook that plans a second look at a run which
// restarted roles and has not failed.
func planSecondLook(tx store.Tx, r *runs.Run) error {
	if r.Effect != als.Restart || len(r.Steps) == 0 || r.State != runs.Succeeded && r.State != runs.Unconfirmed {
		return nil
	}
	return secondLooks.Put(tx, r.ID, r.Ended.Add(secondLookAfter))
}

// lookAgain takes the second looks that are due. It reports whether any was planned.
func (u *Upkeep) lookAgain(ctx context.Context) (pending bool, _ error) {
	var due []string
	if err := u.st.View(ctx, func(tx store.Tx) error {
		return secondLooks.Scan(tx, store.Range{}, func(id string, at time.Time) bool {
			if pending = true; !time.Now().Before(at) {
				due = append(due, id)
			}
			return len(due) < pruneAtOnce
		})
	}); err != nil {
		return pending, err
	}
	var bad error
	for _, id := range due {
		bad = errors.Join(bad, u.lookAgainAt(ctx, id))
	}
	return pending, bad
}

// lookAgainAt probes what verified a run once more. What it finds otherwise is
// kept with the run and told in its thread; once another run changes the
// cluster, it would say nothing of this one.
func (u *Upkeep) lookAgainAt(ctx context.Context, id string) error {
	r, _, err := u.ledger.Load(ctx, id)
	if err != nil {
		return err
	}
	began, fallen := time.Now().UTC().Round(0), ""
	if r.Plan != nil && began.Sub(r.Ended) < secondLookAfter+secondLookBy {
		fallen, err = u.fallenSince(ctx, r)
	}
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		u.log.Debug("looking again at what a run restarted", "run", id, "error", err)
	}
	_, err = u.ledger.Transition(ctx, id, runs.System, func(tx store.Tx, r *runs.Run) error {
		last, err := runs.LastChange(tx, r.Request.Cluster)
		now, bad := runs.Holder(tx, r.Request.Cluster, id)
		err = errors.Join(err, bad, secondLooks.Delete(tx, id))
		if fallen == "" || last != id || now != "" {
			return err
		}
		text := fmt.Sprintf("%s after run %s (%s) ended, %s. To see all roles, type `status @%s`; for the cause, `logs @%s`.",
			began.Sub(r.Ended).Round(time.Second), id, r.Brief(), fallen, r.Request.Cluster, r.Request.Cluster)
		r.LookedAgain = &runs.Later{At: began, Text: text}
		return errors.Join(err, runs.Record(tx, runs.System, "looked again", id, text),
			runs.Tell(tx, runs.Outgoing{Kind: runs.TellRun, Run: id}),
			runs.Tell(tx, runs.Outgoing{Kind: runs.TellFollowUp, Run: id, Text: text}))
	})
	return err
}

// fallenSince says which roles have fallen since a run ended; "" if none has.
func (u *Upkeep) fallenSince(ctx context.Context, r runs.Run) (string, error) {
	t, err := u.prober.Target(r.Cluster, als.Core)
	if err != nil || r.Plan.Moved(jobs.TargetOf(als.Core, t)) != "" { // the config leads to another machine
		return "", err
	}
	seen, err := u.prober.Probe(ctx, r.Cluster, als.RoleProbes(r.Cluster))
	if err != nil {
		return "", err
	}
	return als.Fallen(r.Cluster, *r.Plan, seen)
}
