package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/runs"
	"alsbot/store"
)

// turns starts queued runs when their window is open and their turn has come.
type turns struct {
	parts
	policy  policy
	recheck *rechecker
	signal  func(run string) // that its message has news
}

// begin starts a queued run when its window is open and its turn has come. A
// run that had to wait is planned again first: alsbot starts what was approved,
// or nothing.
func (q *turns) begin(ctx context.Context, d *driver, r runs.Run) (time.Duration, error) {
	if wait := q.policy.opensIn(r); wait > 0 || q.policy.outdated(r) != "" {
		return min(cmp.Or(wait, longest), longest), q.stepAside(ctx, r.ID)
	}
	turn, waited, err := q.turn(ctx, r.ID)
	if err == nil && !turn {
		var waits string
		if waits, err = q.Waiting(ctx, r.ID); waits != d.waits {
			d.waits = waits
			q.signal(r.ID)
		}
	}
	if err != nil || !turn {
		return longest, err
	}
	if waited {
		adopt, pause, err := q.recheck.unchanged(ctx, d, r)
		if err != nil || adopt == nil {
			return pause, err
		}
		if err := q.ledger.Amend(ctx, r.ID, adopt); err != nil {
			return 0, err
		}
	}
	_, err = q.ledger.Transition(ctx, r.ID, runs.System, q.startIfFree)
	return 0, err
}

// startIfFree starts a queued run whose turn it is.
func (q *turns) startIfFree(tx store.Tx, r *runs.Run) error {
	if free, err := runs.TryAcquire(tx, r); err != nil {
		return err
	} else if r.State != runs.Queued || !free || q.policy.opensIn(*r) > 0 { // the window may have closed during the check
		return runs.ErrUnchanged
	}
	if why, err := q.frozen(tx, *r); err != nil {
		return err
	} else if why != "" {
		return runs.Invalidate(tx, r, why)
	}
	if a, asked, err := runs.GetApproval(tx, r.ID); err != nil {
		return err
	} else if !asked && q.policy.needsApproval(*r) { // policy did not ask for it when the run was queued
		return q.policy.requestApproval(tx, r)
	} else if asked && q.policy.needsApproval(*r) && len(a.Votes) < q.policy.quorum(a) { // nor for so many
		return q.policy.requestMore(tx, r, a)
	}
	start(r)
	return errors.Join(q.policy.tellOfBrokenGlass(tx, r), TellOwners(q.cfg)(tx, r))
}

// stepAside takes a run out of the queue when its window has closed before its
// turn came: the next window may open in a week, and backups wait behind it. So it does with one
// whose cluster has another name.
func (q *turns) stepAside(ctx context.Context, id string) error {
	_, err := q.ledger.Transition(ctx, id, runs.System, func(tx store.Tx, r *runs.Run) error {
		in, err := runs.Enqueued(tx, r)
		if err != nil {
			return err
		}
		if r.State != runs.Queued || (r.Waited && !in) {
			return runs.ErrUnchanged
		}
		r.Waited = true
		r.RightsKnown()
		return errors.Join(runs.Dequeue(tx, r), runs.Tell(tx, runs.Outgoing{Kind: runs.TellRun, Run: r.ID}))
	})
	return err
}

// turn joins the queue if need be. It reports whether it is the run's turn, and
// whether the run had to wait: it was another's turn, alsbot was down, or another
// run has changed the cluster since alsbot began to look at it for the plan.
func (q *turns) turn(ctx context.Context, id string) (mine, waited bool, err error) {
	_, err = q.ledger.Transition(ctx, id, runs.System, func(tx store.Tx, r *runs.Run) error {
		mine, waited = false, false
		if r.State != runs.Queued {
			return runs.ErrUnchanged
		}
		shown := r.Waited
		r.Waited = r.Waited || time.Since(r.Queued) > longest
		err := runs.Enqueue(tx, r)
		if err == nil {
			mine, err = runs.TryAcquire(tx, r)
		}
		if err == nil && mine {
			var last string
			last, err = runs.LastChange(tx, r.Request.Cluster)
			r.Waited = r.Waited || last != r.Cluster.Changed
		}
		if err == nil && !mine && !shown {
			r.Waited = true
			err = runs.Tell(tx, runs.Outgoing{Kind: runs.TellRun, Run: id})
		}
		waited = r.Waited
		return err
	})
	return mine, waited, err
}

// Waiting says in words what a queued run waits for; "" if it is not queued.
func (q *turns) Waiting(ctx context.Context, id string) (string, error) {
	r, _, err := q.ledger.Load(ctx, id)
	if err != nil || r.State != runs.Queued {
		return "", err
	}
	if present := q.policy.outdated(r); present != "" {
		return "waiting: " + WhatStays(r.Request.Cluster, present), nil
	}
	var frozen string
	if err := q.st.View(ctx, func(tx store.Tx) (err error) { frozen, err = q.frozen(tx, r); return err }); err != nil || frozen != "" {
		return "won't start while " + frozen, err
	}
	if time.Now().Before(r.At) {
		return "starts" + q.policy.startWords(r) + ", if the cluster is still as planned", nil
	}
	if wait := q.policy.opensIn(r); wait > 0 {
		return "waiting for its window, which opens at " + opening(wait), nil
	}
	var lost []string // wherever they stand: the clock may have been set back
	if err := q.st.View(ctx, func(tx store.Tx) (err error) {
		lost,
			err = runs.LostRuns(tx, runs.QueueOf(r.Request))
		return err
	}); err != nil {
		return "", err
	}
	if len(lost) > 0 {
		return "the " + blocked(r.Request.Cluster, lost[0]), nil
	}
	ids := q.queued(ctx, runs.QueueOf(r.Request))
	i := slices.Index(ids, id)
	if i <= 0 {
		return "next in the queue", nil
	}
	first, _, err := q.ledger.Load(ctx, ids[0])
	if err != nil {
		return "", err
	}
	says := fmt.Sprintf("number %d in the @%s queue, behind run %s (%s)", i, r.Request.Cluster, ids[0], first.Brief())
	if first.State == runs.Running && !first.Unheard.IsZero() {
		says += fmt.Sprintf(". No contact with its node since %s: to see what you can do, type `run %s`",
			first.Unheard.UTC().Format(slotTime), ids[0])
	}
	return says, nil
}

// blocked says that a lost run keeps others from their turn.
func blocked(cluster, lost string) string {
	return fmt.Sprintf("@%s queue is blocked: the outcome of run %s is unknown. Check the cluster, then type `acknowledge %s`",
		cluster, lost, lost)
}

// opening renders when a window opens.
func opening(in time.Duration) string {
	return time.Now().Add(in).UTC().Format("Mon 2006-01-02 15:04 MST")
}

// queued lists the runs in a queue. It logs an error and returns none.
func (q *turns) queued(ctx context.Context, name string) (ids []string) {
	err := q.st.View(ctx, func(tx store.Tx) (err error) {
		ids, err = runs.Queue(tx, name)
		return err
	})
	if err != nil && ctx.Err() == nil {
		q.log.Error("reading a queue", "queue", name, "error", err)
	}
	return ids
}
