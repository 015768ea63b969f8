package queue

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops/work"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Two runs are duplicates if they do the same work, or restore the same data. The first one to start ends the other.

// isDuplicate reports whether another run makes a run needless. Runs for two different times are not duplicates.
func (q *Manager) isDuplicate(other, r runs.Run) bool {
	otherTime := cmp.Or(gate.TimeOf(other), other.Slot)
	twoTimes := !gate.TimeOf(r).IsZero() && !otherTime.IsZero() && !otherTime.Equal(gate.TimeOf(r))
	if !mayBeDuplicate(other, r) || twoTimes || r.Effect != model.Destroy && q.triedEarlier(other, r) {
		return false
	}
	first := work.Of(other.Request, other.Cluster, other.Plan)
	second := work.Of(r.Request, r.Cluster, r.Plan)
	return first.Same(second) || first.Displaces(second)
}

// triedEarlier reports whether a run is for a later time than another one that hasn't done the work: it has failed, was
// cancelled, or is still running.
func (q *Manager) triedEarlier(other, r runs.Run) bool {
	due := gate.StartsAt(r, r.Asked, q.Rules.GatePolicy(r))
	if other.Started.IsZero() || !other.Started.Before(due) {
		return false
	}
	return other.State == runs.Failed || other.State == runs.Cancelled || other.State == runs.Running
}

// mayBeDuplicate is the part of isDuplicate for which the head of a record is enough.
func mayBeDuplicate(other, r runs.Run) bool {
	return other.ID != r.ID && other.Request.Cluster == r.Request.Cluster && work.VerbOf(other.Request) == work.VerbOf(r.Request)
}

// begunDuplicate returns a duplicate that has begun since a run was requested; nil if there is none.
func (q *Manager) begunDuplicate(tx store.Tx, r runs.Run) (*runs.Run, error) {
	ids, err := runs.BegunSince(tx, r.Asked)
	if err != nil {
		return nil, err
	}

	for _, id := range ids {
		other, _, err := runs.Head(tx, id)
		if err != nil {
			return nil, err
		}

		if !mayBeDuplicate(other, r) {
			continue
		}
		if other, _, err = runs.Get(tx, id); err != nil {
			return nil, err
		}
		if q.isDuplicate(other, r) {
			return &other, nil
		}
	}

	return nil, nil
}

// withoutNeedless removes from the heads of some runs those that are void because a duplicate has done their work. Such an end is no
// failure, and must not keep the runs behind it from starting.
func (q *Manager) withoutNeedless(tx store.Tx, heads []runs.Run) (_ []runs.Run, err error) {
	rest := slices.DeleteFunc(heads, func(head runs.Run) bool {
		if head.State != runs.Void {
			return false
		}
		r, _, unread := runs.Get(tx, head.ID)
		if r.IsSequence() { // The head stands in for a member that was never requested.
			return false
		}
		duplicate, unknown := q.begunDuplicate(tx, r)
		err = errors.Join(err, unread, unknown)
		return duplicate != nil && !duplicate.Started.After(r.Ended) && gate.WatchesForDuplicates(r, q.Rules.GatePolicy(r))
	})

	return rest, err
}

// queuedDuplicate returns a duplicate that is queued before a run and is going to start; nil if there is none.
func (q *Manager) queuedDuplicate(tx store.Tx, r runs.Run, now time.Time) (duplicate *runs.Run, err error) {
	own := q.Position(r)
	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Queued }, func(other runs.Run) error {
		if duplicate != nil || !q.isDuplicate(other, r) || other.Plan.Nothing != "" || gate.Compare(q.Position(other), own) >= 0 {
			return nil
		}
		f, err := q.factsOf(tx, other, gate.Forecast, now)
		if ans := gate.Decide(other, now, f); !ans.Ends() && !ans.Asks {
			duplicate = &other
		}
		return err
	})

	return duplicate, err
}
