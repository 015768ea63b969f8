package queue

import (
	"cmp"
	"errors"
	"slices"

	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// This file ties the request of a schedule with `ask` to that schedule.

// askFacts says how the stored request of a schedule with `ask` stands with that schedule.
func (q *Manager) askFacts(tx store.Tx, r runs.Run) (gate.Ask, error) {
	if !gate.IsAskedAhead(r) || r.ID == "" {
		return gate.Ask{}, nil
	}
	st, known, err := runs.Schedules.Get(tx, q.Config.ScheduleKey(r.By.ID, r.Request.Cluster))
	return gate.Ask{Changed: !q.Rules.StillAsks(r), Paused: known && st.Request != r.ID, Recorded: !st.Last.Before(r.Slot)}, err
}

// askAgain makes the retry of such a request the schedule's own, if its time is still to come. It then keeps its place in its night
// and in its group. The audit log has the person who retried.
func (q *Manager) askAgain(tx store.Tx, r *runs.Run) error {
	if r.RetryOf == "" || r.At.IsZero() {
		return nil
	}

	old, _, err := runs.Get(tx, r.RetryOf)
	if err != nil || !gate.IsAskedAhead(old) || !q.Rules.StillAsks(old) {
		return err
	}

	st, _, err := runs.Schedules.Get(tx, q.Config.ScheduleKey(old.By.ID, old.Request.Cluster))
	if err != nil || st.Paused != nil || !st.AskedFor.Equal(old.Slot) || !st.Last.Before(old.Slot) {
		return err
	}
	if _, open, err := runs.ActiveState(tx, cmp.Or(st.Request, old.ID)); open || err != nil {
		return cmp.Or(err, error(&model.Refusal{Text: "Schedule " + old.By.ID + " has already asked again",
			Next: model.Advise("To see that request, type %s.", model.Typed("run "+st.Request))}))
	}

	entry := auditlog.Entry{By: r.By, Action: "asked again", Cluster: old.Request.Cluster, Detail: "schedule " + old.By.ID + ", run " + r.ID}
	*r = runs.Run{ID: r.ID, Asked: r.Asked, State: runs.Planned, Text: old.Text, Typed: old.Typed, Request: old.Request, Effect: old.Effect,
		By: old.By, Origin: old.Origin, At: old.At, Slot: old.Slot, Quorum: old.Quorum, Series: old.Series, Nth: old.Nth}
	st.Request = r.ID
	return errors.Join(auditlog.Note(tx, entry), runs.Schedules.Put(tx, st.Name, st))
}

// withoutRetried removes from a night the ended requests for which their schedule has asked again. It keeps the run own.
func withoutRetried(night []runs.Run, own string) []runs.Run {
	return slices.DeleteFunc(slices.Clone(night), func(old runs.Run) bool {
		replaces := func(again runs.Run) bool { return again.By == old.By && again.Asked.After(old.Asked) }
		return old.ID != own && gate.IsAskedAhead(old) && slices.ContainsFunc(night, replaces)
	})
}
