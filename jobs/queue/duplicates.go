package queue

import (
	"cmp"
	"time"

	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops/work"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Two runs are duplicates if they do the same work, or restore the same data. The first one to start ends the other.

// isDuplicate reports whether the run other makes the run r needless. Runs for two different times are not duplicates.
func (q *Manager) isDuplicate(other, r runs.Run) bool {
	if !mayBeDuplicate(other, r) {
		return false
	}

	ownTime := gate.TimeOf(r)
	otherTime := cmp.Or(gate.TimeOf(other), other.Slot)
	bothHaveTimes := !ownTime.IsZero() && !otherTime.IsZero()
	if bothHaveTimes && !otherTime.Equal(ownTime) {
		return false
	}

	// After an earlier attempt that didn't do the work, the run is still needed. A run that destroys data gets no such second try.
	if r.Effect != model.Destroy && q.triedEarlier(other, r) {
		return false
	}

	otherWork := work.Of(other.Request, other.Cluster, other.Plan)
	ownWork := work.Of(r.Request, r.Cluster, r.Plan)
	return otherWork.Same(ownWork) || otherWork.Displaces(ownWork)
}

// triedEarlier reports whether the run other started before the run r is due, and hasn't done the work: it failed, was cancelled, or is
// still running.
func (q *Manager) triedEarlier(other, r runs.Run) bool {
	due := gate.StartsAt(r, r.Asked, q.Rules.GatePolicy(r))
	if other.Started.IsZero() || !other.Started.Before(due) {
		return false
	}
	return other.State == runs.Failed || other.State == runs.Cancelled || other.State == runs.Running
}

// mayBeDuplicate is the part of isDuplicate that needs only the head of a record, which is much cheaper to read than the whole run.
func mayBeDuplicate(other, r runs.Run) bool {
	isOtherRunOnCluster := other.ID != r.ID && other.Request.Cluster == r.Request.Cluster
	return isOtherRunOnCluster && work.VerbOf(other.Request) == work.VerbOf(r.Request)
}

// begunDuplicate returns a duplicate that has begun since a run was requested, or nil.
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

// withoutNeedless filters some runs, which are given without their plans and steps (heads). It drops those that ended unstarted because
// another run did the same work. Such an end is no failure, and must not keep the runs behind it from starting.
func (q *Manager) withoutNeedless(tx store.Tx, heads []runs.Run) ([]runs.Run, error) {
	var rest []runs.Run
	for _, head := range heads {
		wasNeedless, err := q.isVoidedByDuplicate(tx, head)
		if err != nil {
			return nil, err
		}
		if !wasNeedless {
			rest = append(rest, head)
		}
	}

	return rest, nil
}

// isVoidedByDuplicate reports whether a run ended unstarted (Void) because another run with the same work had begun by then.
// head is the run without its plan and steps.
func (q *Manager) isVoidedByDuplicate(tx store.Tx, head runs.Run) (bool, error) {
	if head.State != runs.Void {
		return false, nil
	}

	r, _, err := runs.Get(tx, head.ID)
	if err != nil {
		return false, err
	}
	if r.IsSequence() { // The ID is that of a run on a group, which never requested its run on this cluster.
		return false, nil
	}

	duplicate, err := q.begunDuplicate(tx, r)
	if err != nil || duplicate == nil {
		return false, err
	}
	return !duplicate.Started.After(r.Ended) && gate.WatchesForDuplicates(r, q.Rules.GatePolicy(r)), nil
}

// queuedDuplicate returns the first run that does the same work as r, is queued before it, and is going to start. It may return nil.
func (q *Manager) queuedDuplicate(tx store.Tx, r runs.Run, now time.Time) (duplicate *runs.Run, err error) {
	ownPosition := q.Position(r)
	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Queued }, func(other runs.Run) error {
		if duplicate != nil || !q.isDuplicate(other, r) {
			return nil
		}

		hasWork := other.Plan.Nothing == ""
		if !hasWork || gate.Compare(q.Position(other), ownPosition) >= 0 {
			return nil
		}

		facts, err := q.factsOf(tx, other, gate.Forecast, now)
		if err != nil {
			return err
		}

		// The other run must neither be refused nor lack an approval.
		if answer := gate.Decide(other, now, facts); !answer.Ends() && !answer.Asks {
			duplicate = &other
		}
		return nil
	})

	return duplicate, err
}
