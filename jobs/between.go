package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"alsbot/als"
	"alsbot/executor"
	"alsbot/runs"
	"alsbot/store"
)

// mayBegin reports whether a step may begin after those before it. If not, nothing else of the
// command follows.
func (w *worker) mayBegin(ctx context.Context, d *driver, op als.Operation, r *runs.Run, i int) (bool, error) {
	if r.Steps[i].Sent {
		return true, nil
	}
	withhold := func(why error) error {
		r.Steps[i].Step.Tolerate = false
		return w.endStep(ctx, r, i, executor.Exit{}, why)
	}
	if since, away := leftOff(*r, i); away {
		restored, err := w.restoredSince(ctx, r.Asked)
		if err == nil && restored && !r.Steps[i].Step.Always {
			err = cmp.Or(w.lose(ctx, r.ID, i, executor.Exit{Why: storeRestored}), errEnded)
		}
		if err != nil {
			return false, err
		}
		return false, withhold(fmt.Errorf("it wasn't sent, because a step before it ended at %s, and alsbot learned of that only now",
			since.Format("2006-01-02 15:04 MST")))
	}
	if r.Plan.FollowsHooks(i) {
		again, err := w.recheck.afterHooks(ctx, d, *r)
		switch {
		case errors.Is(err, store.ErrUnavailable), ctx.Err() != nil:
			return false, err
		case err != nil:
			return false, withhold(err)
		}
		*r = again
	}
	if last := changedBefore(*r, i); op.Holds != nil && last >= 0 {
		held, err := w.held(ctx, d, op, r, last)
		return !held, err
	}
	return true, nil
}

// changedBefore returns the last step of the operation that has changed something before step i
// is to; -1 if there is none, or i changes nothing.
func changedBefore(r runs.Run, i int) int {
	changes := func(s runs.StepRecord) bool { return !s.Step.Repeatable && !s.Step.Always && !s.Step.OfHook() }
	if !changes(r.Steps[i]) {
		return -1
	}
	for i--; i >= 0 && !changes(r.Steps[i]); {
		i--
	}
	return i
}

// heldProbe is how long a look between two steps may take: roles are down meanwhile, perhaps
// the core's, and then nobody answers.
const heldProbe = 30 * time.Second

// held waits until the run may go on after a step. It reports whether that step has to count
// as failed instead, so that nothing follows it.
func (w *worker) held(ctx context.Context, d *driver, op als.Operation, r *runs.Run, i int) (bool, error) {
	results, err := w.results(ctx, *r)
	if err != nil {
		return false, err
	}
	probing, stop := d.cancelOnDecision(ctx, w.ledger, *r)
	defer stop()
	probes := tolerant(append(als.RoleProbes(r.Cluster), r.Plan.Between...))
	for i := range probes {
		probes[i].Limit = heldProbe
	}
	for until := time.Now().Add(r.Plan.Patience); ; {
		seen, err := w.prober.Probe(probing, r.Cluster, probes)
		if err != nil || ctx.Err() != nil {
			return false, ignoreIfDone(ctx, err)
		}
		if probing.Err() != nil { // the step's start sees the decision
			now, _, err := w.ledger.Load(ctx, r.ID)
			*r = now
			return false, err
		}
		why, waits := op.Holds(r.Cluster, *r.Plan, r.Steps[i].Step, append(results[:len(results):len(results)], seen...))
		if why == "" {
			return false, nil
		}
		if !waits || time.Now().After(until) {
			r.Steps[i].Trouble = why
			return true, w.putStep(ctx, r.ID, i, r.Steps[i])
		}
		select {
		case <-probing.Done():
		case <-time.After(verifyPause):
		}
	}
}
