package queue

import (
	"cmp"
	"slices"

	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// This file ties the request of a schedule with `ask` to that schedule. Such a schedule requests its run ahead of time, for approval.

// askFacts returns what has become of the schedule that requested a run ahead of time, for approval. The schedule may have been changed
// or paused since. The result is empty for any other run, and for a run that isn't stored yet.
func (q *Manager) askFacts(tx store.Tx, r runs.Run) (gate.Ask, error) {
	if !gate.IsAskedAhead(r) || r.ID == "" {
		return gate.Ask{}, nil
	}

	schedule, exists, err := runs.Schedules.Get(tx, q.Config.ScheduleKey(r.By.ID, r.Request.Cluster))
	if err != nil {
		return gate.Ask{}, err
	}

	return gate.Ask{
		Changed: !q.Rules.StillAsks(r),
		// A pause empties the schedule's Request. Last is the newest of its times that the scheduler has recorded.
		Paused:   exists && schedule.Request != r.ID,
		Recorded: !schedule.Last.Before(r.Slot),
	}, nil
}

// askAgain handles a new run that retries a request which a schedule made ahead of time, for approval. If the schedule's time (Slot) is
// still to come, the run becomes the schedule's own request. So it keeps its place among the runs of that time, and in its group.
// The audit log records the person who retried.
// askAgain refuses the retry if the schedule has an open request. It leaves any other run unchanged.
func (q *Manager) askAgain(tx store.Tx, r *runs.Run) error {
	if r.RetryOf == "" || r.At.IsZero() {
		return nil
	}

	old, _, err := runs.Get(tx, r.RetryOf)
	if err != nil {
		return err
	}
	if !gate.IsAskedAhead(old) || !q.Rules.StillAsks(old) {
		return nil
	}

	schedule, _, err := runs.Schedules.Get(tx, q.Config.ScheduleKey(old.By.ID, old.Request.Cluster))
	if err != nil {
		return err
	}

	slotIsAhead := schedule.AskedFor.Equal(old.Slot) && schedule.Last.Before(old.Slot)
	if schedule.Paused != nil || !slotIsAhead {
		return nil
	}

	_, hasOpenRequest, err := runs.ActiveState(tx, cmp.Or(schedule.Request, old.ID))
	if err != nil {
		return err
	}
	if hasOpenRequest {
		return &model.Refusal{Text: "Schedule " + old.By.ID + " has already asked again",
			Next: model.Advise("To see that request, type %s.", model.Typed("run "+schedule.Request))}
	}

	entry := auditlog.Entry{By: r.By, Action: "asked again", Cluster: old.Request.Cluster, Detail: "schedule " + old.By.ID + ", run " + r.ID}
	*r = runs.Run{ID: r.ID, Asked: r.Asked, State: runs.Planned, Text: old.Text, Typed: old.Typed, Request: old.Request, Effect: old.Effect,
		By: old.By, Origin: old.Origin, At: old.At, Slot: old.Slot, Quorum: old.Quorum, Series: old.Series, Nth: old.Nth}
	if err := auditlog.Note(tx, entry); err != nil {
		return err
	}

	schedule.Request = r.ID
	return runs.Schedules.Put(tx, schedule.Name, schedule)
}

// withoutRetried filters the runs that are planned for one time (a night). It drops a schedule's request for approval if a later request
// of the same schedule has replaced it. It always keeps the run with the ID keepID.
func withoutRetried(night []runs.Run, keepID string) (current []runs.Run) {
	for _, r := range night {
		replaces := func(later runs.Run) bool { return later.By == r.By && later.Asked.After(r.Asked) }
		isReplaced := gate.IsAskedAhead(r) && slices.ContainsFunc(night, replaces)
		if r.ID == keepID || !isReplaced {
			current = append(current, r)
		}
	}
	return current
}
