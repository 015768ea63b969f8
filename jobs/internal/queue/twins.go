package queue

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/jobs/internal/policy"
	"alsbot/runs"
	"alsbot/store"
)

// Twins are runs of the same act: the same operation with the same arguments on the same machines.

// isTwin reports whether another run makes a run needless. Runs for two different times are not twins.
func (q *Manager) isTwin(other, r runs.Run) bool {
	otherTime := cmp.Or(gate.TimeOf(other), other.Slot)
	twoTimes := !gate.TimeOf(r).IsZero() && !otherTime.IsZero() && !otherTime.Equal(gate.TimeOf(r))
	switch {
	case !mayBeTwin(other, r) || twoTimes:
		return false
	case restoreSameData(other, r):
		return true
	case r.Effect != model.Destroy && q.triedEarlier(other, r):
		return false
	}
	return SameAction(other, r)
}

// restoreSameData reports whether two runs of one operation restore onto the same cluster or node. The archives don't matter,
// because the first restore replaces the data that the second one was meant for.
func restoreSameData(a, b runs.Run) bool {
	op := als.OperationOf(b.Request)
	restoresArchive := op.AnyCluster // Such an operation takes an archive, even one of another cluster.
	if b.Effect != model.Destroy || !restoresArchive {
		return false
	}
	one, other := a.Request.Flag("node"), b.Request.Flag("node")
	return one == "" || other == "" || one == other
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

// mayBeTwin is the part of isTwin for which the head of a record is enough.
func mayBeTwin(other, r runs.Run) bool {
	return other.ID != r.ID && other.Request.Cluster == r.Request.Cluster && Action(other) == Action(r)
}

// begunTwin returns a twin that has begun since a run was requested; nil if there is none.
func (q *Manager) begunTwin(tx store.Tx, r runs.Run) (*runs.Run, error) {
	ids, err := runs.BegunSince(tx, r.Asked)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		other, _, err := runs.Head(tx, id)
		if err != nil {
			return nil, err
		}
		if !mayBeTwin(other, r) {
			continue
		}
		if other, _, err = runs.Get(tx, id); err != nil {
			return nil, err
		}
		if q.isTwin(other, r) {
			return &other, nil
		}
	}
	return nil, nil
}

// withoutNeedless removes from the heads of some runs those that are void because a twin has done their work. Such an end is no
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
		twin, unknown := q.begunTwin(tx, r)
		err = errors.Join(err, unread, unknown)
		return twin != nil && !twin.Started.After(r.Ended) && gate.WatchesForTwins(r, q.Rules.GatePolicy(r))
	})
	return rest, err
}

// queuedTwin returns a twin that is queued before a run and is going to start; nil if there is none.
func (q *Manager) queuedTwin(tx store.Tx, r runs.Run, now time.Time) (twin *runs.Run, err error) {
	own := q.Position(r)
	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Queued }, func(other runs.Run) error {
		if twin != nil || !q.isTwin(other, r) || other.Plan.Nothing != "" || gate.Compare(q.Position(other), own) >= 0 {
			return nil
		}
		f, err := q.factsOf(tx, other, gate.Forecast, now)
		if ans := gate.Decide(other, now, f); !ans.Ends() && !ans.Asks {
			twin = &other
		}
		return err
	})
	return twin, err
}

// Action returns the operation of a run without the word that says whether it applies to the cluster or to one node.
func Action(r runs.Run) string {
	return strings.TrimSuffix(strings.TrimSuffix(r.Request.Operation, " cluster"), " node")
}

// SameAction reports whether two runs of one operation do the same on the same nodes.
func SameAction(a, b runs.Run) bool {
	planned := func(r runs.Run) bool { return r.Plan != nil && len(r.Plan.Steps) > 0 }
	switch {
	case !planned(a) || !planned(b):
		return typedAlike(a.Request, b.Request)
	case typedAlike(a.Request, b.Request): // A retry is typed like its first run, and may cover fewer nodes.
		return slices.Equal(nodesOf(*a.Plan), nodesOf(*b.Plan))
	case a.Request.Definition != "": // Only its author knows whether the arguments of a procedure matter.
		return false
	}
	return slices.Equal(factsWithoutTime(*a.Plan), factsWithoutTime(*b.Plan)) && model.SameCommands(*a.Plan, *b.Plan)
}

// nodesOf returns the sorted nodes on which a plan works. In a roll, those are the nodes that have a turn.
func nodesOf(p model.Plan) (nodes []string) {
	for _, s := range p.Steps {
		nodes = append(nodes, cmp.Or(s.Turn.Node, s.Node))
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// typedAlike reports whether two requests differ at most in their reasons and in how they start.
func typedAlike(a, b model.Request) bool {
	a.Reason = b.Reason
	a.Dry = b.Dry
	return model.Command(a.Plain()) == model.Command(b.Plain())
}

// factsWithoutTime returns the facts of a plan, apart from those that say when it starts.
func factsWithoutTime(p model.Plan) []model.Fact {
	return slices.DeleteFunc(slices.Clone(p.Facts), func(f model.Fact) bool { return f.Key == model.FlagAt || f.Key == policy.FactWindow })
}
