package queue

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/internal/gate"
	"alsbot/jobs/internal/policy"
	"alsbot/runs"
	"alsbot/store"
)

// Twins are runs of the same act: the same operation with the same arguments on the same cluster.

// isTwin reports whether another run makes a run needless. Runs for two different times are not twins. For a run that destroys
// data, the arguments don't matter, because the data that it was meant for is gone.
func isTwin(other, r runs.Run) bool {
	its := cmp.Or(other.At, other.Slot)
	twoTimes := !r.At.IsZero() && !its.IsZero() && !its.Equal(r.At)
	return mayBeTwin(other, r) && !twoTimes && (r.Effect == als.Destroy || SameAction(other, r))
}

// mayBeTwin is the part of isTwin for which the head of a record is enough.
func mayBeTwin(other, r runs.Run) bool {
	return other.ID != r.ID && other.Request.Cluster == r.Request.Cluster && Action(other) == Action(r)
}

// begunTwin returns a twin that has begun since a run was requested; nil if there is none.
func begunTwin(tx store.Tx, r runs.Run) (*runs.Run, error) {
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
		if isTwin(other, r) {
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
		twin, unknown := begunTwin(tx, r)
		err = errors.Join(err, unread, unknown)
		return twin != nil && !twin.Started.After(r.Ended) && gate.WatchesForTwins(r, q.Rules.GatePolicy(r))
	})
	return rest, err
}

// queuedTwin returns a twin that is queued before a run and is going to start; nil if there is none.
func (q *Manager) queuedTwin(tx store.Tx, r runs.Run, now time.Time) (twin *runs.Run, err error) {
	own := q.Position(r)
	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Queued }, func(other runs.Run) error {
		if twin != nil || !isTwin(other, r) || other.Plan.Nothing != "" || gate.Compare(q.Position(other), own) >= 0 {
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

// SameAction reports whether two runs of one operation were typed alike, or do the same on the same nodes.
func SameAction(a, b runs.Run) bool { return typedAlike(a.Request, b.Request) || sameFacts(a, b) }

// typedAlike reports whether two requests differ at most in their reasons and in how they start.
func typedAlike(a, b als.Request) bool {
	a.Reason, a.Dry = b.Reason, b.Dry
	return als.Command(a.Plain()) == als.Command(b.Plain())
}

// sameFacts reports whether two runs do the same, however they were typed and whenever they start.
func sameFacts(a, b runs.Run) bool {
	facts := func(p *als.Plan) []als.Fact {
		return slices.DeleteFunc(slices.Clone(p.Facts), func(f als.Fact) bool { return f.Key == als.FlagAt || f.Key == policy.FactWindow })
	}
	planned := func(r runs.Run) bool { return r.Plan != nil && r.Plan.Nothing == "" }
	return planned(a) && planned(b) && slices.Equal(facts(a.Plan), facts(b.Plan))
}
