package queue

import (
	"cmp"
	"context"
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

// MomentOf returns the stage of an open run's life, such as "just approved". The stage decides which rules for starting the run apply.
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

// AskGate returns whether a run may start, has to wait, or must end. The gate contains the rules for that. It gets the stored facts, and
// in found those that the caller has just looked up, such as people's rights.
func (q *Manager) AskGate(tx store.Tx, r runs.Run, moment gate.Moment, found gate.Found) (gate.Answer, error) {
	now := time.Now()
	facts, err := q.factsOf(tx, r, moment, now)
	if err != nil {
		return gate.Answer{}, err
	}
	facts.Found = found

	// A forecast also counts a duplicate that hasn't begun yet, but will begin first.
	if moment == gate.Forecast && facts.Duplicate == nil && watchesForDuplicates(r, facts.Policy) {
		if facts.Duplicate, err = q.queuedDuplicate(tx, r, now); err != nil {
			return gate.Answer{}, err
		}
	}

	return gate.Decide(r, now, facts), nil
}

// watchesForDuplicates reports whether a run still waits, and has to end if a duplicate, a run that does the same, begins first.
func watchesForDuplicates(r runs.Run, p gate.Policy) bool {
	isWaiting := r.State == runs.Awaiting || r.State == runs.Queued
	return isWaiting && gate.WatchesForDuplicates(r, p)
}

// factsOf reads from the store what is needed to decide whether a run may start: its approval, freezes, its queue, and other runs with
// the same time (its night) or the same work (a duplicate). moment is the stage of the run's life, which decides what is needed.
func (q *Manager) factsOf(tx store.Tx, r runs.Run, moment gate.Moment, now time.Time) (facts gate.Facts, err error) {
	facts.Moment = moment
	if facts.Policy, err = q.policyOf(tx, r); err != nil {
		return facts, err
	}
	if facts.Ask, err = q.askFacts(tx, r); err != nil {
		return facts, err
	}

	if r.State != runs.Planned {
		if facts.Approval, _, err = runs.GetApproval(tx, r.ID); err != nil {
			return facts, err
		}
	}

	startsAt := gate.StartsAt(r, now, facts.Policy)
	if !policy.ReadOnly(r) {
		if facts.Freezes, err = q.freezesAt(tx, facts.Cluster, startsAt); err != nil {
			return facts, err
		}
	}

	if !r.Queued.IsZero() && r.State != runs.Running {
		if facts.Queue, err = q.waitingFacts(tx, r); err != nil {
			return facts, err
		}
	}

	const momentsWithNight = gate.Planning | gate.Queued | gate.Forecast
	isEarlyRequest := gate.IsEarly(r) && r.State == runs.Awaiting
	if moment&momentsWithNight != 0 || isEarlyRequest {
		if facts.Night, err = q.nightFacts(tx, r); err != nil {
			return facts, err
		}
	}

	// The search for a duplicate reads the audit log since the request, so a queued run skips the search until it is due.
	isQueuedForLater := moment == gate.Queued && startsAt.After(now)
	if watchesForDuplicates(r, facts.Policy) && !isQueuedForLater {
		if facts.Duplicate, err = q.begunDuplicate(tx, r); err != nil {
			return facts, err
		}
	}
	if facts.Duplicate != nil {
		facts.Duplicate = new(q.AsSeenOn(r.Request.Cluster, *facts.Duplicate))
	}

	return facts, nil
}

// waitingFacts returns what keeps a queued run waiting: the runs ahead of it, and a run of another queue that blocks it (Neighbour).
// It omits the runs ahead that ended because another run did their work, and hides the commands that the run's viewers may not read.
func (q *Manager) waitingFacts(tx store.Tx, r runs.Run) (gate.Queue, error) {
	facts, err := queueFacts(tx, r)
	if err != nil {
		return facts, err
	}

	// Free means that nothing in the run's own queue keeps it from starting.
	if facts.Free {
		if facts.Neighbour, _, err = q.neighbourAtWork(tx, r); err != nil {
			return facts, err
		}
		facts.Free = facts.Neighbour == ""
	}

	if facts.Ahead, err = q.withoutNeedless(tx, facts.Ahead); err != nil {
		return facts, err
	}
	for i, other := range facts.Ahead {
		facts.Ahead[i] = q.AsSeenOn(r.Request.Cluster, other)
	}

	return facts, nil
}

// ConsultGate is like AskGate, in its own read-only transaction.
func (q *Manager) ConsultGate(ctx context.Context, r runs.Run, moment gate.Moment, found gate.Found) (answer gate.Answer, err error) {
	err = q.Store.View(ctx, func(tx store.Tx) error {
		answer, err = q.AskGate(tx, r, moment, found)
		return err
	})
	return answer, err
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
func (q *Manager) freezesAt(tx store.Tx, c config.Cluster, at time.Time) ([]gate.Freeze, error) {
	stored, err := report.FreezesOn(tx, q.Config, c, at)
	if err != nil {
		return nil, err
	}

	var freezes []gate.Freeze
	for _, f := range stored {
		frozen := cmp.Or(f.Through, c.Name) // Through is another frozen cluster that shares a machine with c.
		f.Through = ""                      // The clause begins with that cluster, so String must not name it again.
		freezes = append(freezes, gate.Freeze{Cluster: frozen, Says: "@" + frozen + " is " + f.String(), Terms: f.String(),
			AllowsBackups: f.Backups})
	}
	return freezes, nil
}

// queueFacts returns a run's position in its queue: whether it has joined, and which runs were ahead of it when it did. Free is true if
// the run is first, and no other run is running or has an unknown outcome.
func queueFacts(tx store.Tx, r runs.Run) (facts gate.Queue, err error) {
	if facts.Joined, err = runs.Enqueued(tx, &r); err != nil || !facts.Joined {
		return facts, err
	}

	ids, err := runs.Queue(tx, runs.QueueOf(r.Request))
	if err != nil {
		return facts, err
	}
	facts.Behind = len(ids) - 1 - slices.Index(ids, r.ID)

	if facts.Free, err = runs.TryAcquire(tx, &r); err != nil {
		return facts, err
	}
	if facts.Free {
		if facts.MissedTurn, err = runs.MissedTurn(tx, &r); err != nil {
			return facts, err
		}
		if facts.LastChange, err = runs.LastChange(tx, r.Request.Cluster); err != nil {
			return facts, err
		}
	}

	for _, id := range r.Ahead {
		other, exists, err := runs.Head(tx, id)
		if err != nil {
			return facts, err
		}
		if exists {
			facts.Ahead = append(facts.Ahead, other)
		}
	}

	return facts, nil
}
