package queue

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/health/report"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
	"alsbot/store"
)

// The gate decides whether a run may start. This file gathers the facts for it, and decides nothing.

// MomentOf returns the moment, in the gate's terms, that the state of an open run stands for.
func MomentOf(r runs.Run, a runs.Approval) gate.Moment {
	switch {
	case r.State == runs.Planned:
		return gate.Planning
	case r.State == runs.Awaiting && a.State == runs.ApprovalChecking:
		return gate.Approved
	case r.State == runs.Awaiting:
		return gate.Asking
	case r.State == runs.Queued:
		return gate.Queued
	}

	return gate.Started
}

// AskGate asks the gate about a run, with the stored facts and those that the caller has just found.
func (q *Manager) AskGate(tx store.Tx, r runs.Run, moment gate.Moment, found gate.Found) (gate.Answer, error) {
	now := time.Now()
	f, err := q.factsOf(tx, r, moment, now)
	f.Found = found
	if err == nil && moment == gate.Forecast && f.Duplicate == nil && watchesForDuplicates(r, f.Policy) {
		f.Duplicate, err = q.queuedDuplicate(tx, r, now)
	}
	if err != nil {
		return gate.Answer{}, err
	}
	return gate.Decide(r, now, f), nil
}

// watchesForDuplicates reports whether a run still waits, and has to end if a duplicate, a run that does the same, begins first.
func watchesForDuplicates(r runs.Run, p gate.Policy) bool {
	return (r.State == runs.Awaiting || r.State == runs.Queued) && gate.WatchesForDuplicates(r, p)
}

// factsOf returns the facts that are on record about a run.
func (q *Manager) factsOf(tx store.Tx, r runs.Run, moment gate.Moment, now time.Time) (gate.Facts, error) {
	f := gate.Facts{Moment: moment}
	var policyErr, approvalErr, freezesErr, queueErr, duplicateErr, nightErr, askErr error
	f.Policy, policyErr = q.policyOf(tx, r)
	f.Ask, askErr = q.askFacts(tx, r)
	if r.State != runs.Planned {
		f.Approval, _, approvalErr = runs.GetApproval(tx, r.ID)
	}

	startsAt := gate.StartsAt(r, now, f.Policy)
	if !policy.ReadOnly(r) {
		f.Freezes, freezesErr = q.freezesAt(tx, f.Cluster, startsAt)
	}

	if !r.Queued.IsZero() && r.State != runs.Running {
		f.Queue, queueErr = queueFacts(tx, r)
		if queueErr == nil && f.Queue.Free {
			f.Queue.Neighbour, _, queueErr = q.neighbourAtWork(tx, r)
			f.Queue.Free = f.Queue.Neighbour == ""
		}
		if queueErr == nil {
			f.Queue.Ahead, queueErr = q.withoutNeedless(tx, f.Queue.Ahead)
		}
	}

	if moment&(gate.Planning|gate.Queued|gate.Forecast) != 0 || (gate.IsEarly(r) && r.State == runs.Awaiting) {
		f.Night, nightErr = q.nightOf(tx, r)
	}

	// The search for a duplicate reads the audit log since the request, so a run for later is spared it until it is due.
	if watchesForDuplicates(r, f.Policy) && (moment != gate.Queued || !startsAt.After(now)) {
		f.Duplicate, duplicateErr = q.begunDuplicate(tx, r)
	}
	if f.Duplicate != nil {
		f.Duplicate = new(q.AsSeenOn(r.Request.Cluster, *f.Duplicate))
	}

	for i, other := range f.Queue.Ahead {
		f.Queue.Ahead[i] = q.AsSeenOn(r.Request.Cluster, other)
	}

	return f, errors.Join(policyErr, approvalErr, freezesErr, queueErr, duplicateErr, nightErr, askErr)
}

// ConsultGate is AskGate in its own read-only transaction.
func (q *Manager) ConsultGate(ctx context.Context, r runs.Run, moment gate.Moment, found gate.Found) (ans gate.Answer, err error) {
	err = q.Store.View(ctx, func(tx store.Tx) error {
		ans, err = q.AskGate(tx, r, moment, found)
		return err
	})
	return ans, err
}

// Forecast says when a run is due, and whether it will start then if nothing changes. The run need not be on record.
func (q *Manager) Forecast(tx store.Tx, r runs.Run) (gate.Answer, error) {
	return q.AskGate(tx, r, gate.Forecast, gate.Found{})
}

// Position returns what decides a run's order among those that are not in their queue yet.
func (q *Manager) Position(r runs.Run) gate.Position {
	return gate.PositionOf(r, q.Rules.GatePolicy(r), q.Rules.ScheduleOf(r))
}

// freezesAt returns the freezes that hold on the machines of a cluster at a time.
func (q *Manager) freezesAt(tx store.Tx, c config.Cluster, at time.Time) (all []gate.Freeze, err error) {
	freezes, err := report.FreezesOn(tx, q.Config, c, at)
	for _, f := range freezes {
		frozen := cmp.Or(f.Through, c.Name)
		f.Through = "" // The clause begins with that cluster.
		all = append(all, gate.Freeze{Cluster: frozen, Says: "@" + frozen + " is " + f.String(), Terms: f.String(),
			AllowsBackups: f.Backups})
	}
	return all, err
}

// queueFacts returns the gate's facts about a run's position in its queue.
func queueFacts(tx store.Tx, r runs.Run) (q gate.Queue, err error) {
	if q.Joined, err = runs.Enqueued(tx, &r); !q.Joined || err != nil {
		return q, err
	}

	ids, err := runs.Queue(tx, runs.QueueOf(r.Request))
	q.Behind = len(ids) - 1 - slices.Index(ids, r.ID)
	var acquireErr, turnErr, changeErr error
	q.Free, acquireErr = runs.TryAcquire(tx, &r)
	if q.Free {
		q.MissedTurn, turnErr = runs.MissedTurn(tx, &r)
		q.LastChange, changeErr = runs.LastChange(tx, r.Request.Cluster)
	}

	for _, id := range r.Ahead {
		other, ok, unread := runs.Head(tx, id)
		err = errors.Join(err, unread)
		if ok {
			q.Ahead = append(q.Ahead, other)
		}
	}

	return q, errors.Join(err, acquireErr, turnErr, changeErr)
}
