package schedule

import (
	"context"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/gate"
	"alsbot/internal/notify/pings"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/statewords"
	"alsbot/store"
)

// This file requests the runs of schedules with `ask` before their time, and records at that time what became of each request.

// advancedTimetable is a timetable whose times come a fixed duration before those of another timetable.
type advancedTimetable struct {
	timetable.Timetable
	by time.Duration
}

// Next returns the first advanced time after t.
func (e advancedTimetable) Next(t time.Time) time.Time {
	return e.Timetable.Next(t.Add(e.by)).Add(-e.by)
}

// askDue requests approval for the next runs of the schedules with `ask`, which do so a fixed time before each run.
// A request that had to wait, or failed, is tried again by each later call.
func (sc *Scheduler) askDue(ctx context.Context, timers []*timer) {
	now := time.Now().UTC().Round(0)
	for _, t := range timers {
		for _, schedule := range t.schedules {
			if schedule.Ask == 0 {
				continue
			}
			if err := sc.ask(ctx, schedule, t.times, now); err != nil && ctx.Err() == nil {
				sc.Log.Error("requesting approval for a schedule", "schedule", schedule.Key(), "error", err)
			}
		}
	}
}

// ask creates the next run of a schedule with `ask` ahead of its scheduled time, so that people can approve it. It does nothing until that
// time is at most schedule.Ask away. Most calls only read the store.
func (sc *Scheduler) ask(ctx context.Context, schedule config.Schedule, times timetable.Timetable, now time.Time) error {
	slot := times.Next(now)
	if slot.IsZero() || slot.Sub(now) > schedule.Ask {
		return nil
	}

	var r *runs.Run
	err := sc.Store.View(ctx, func(tx store.Tx) (err error) {
		r, _, err = sc.dueRequest(tx, schedule, times, slot)
		return err
	})
	if err != nil || r == nil {
		return err
	}

	// The decision is made again, because the store may have changed since it was read.
	err = sc.Store.Update(ctx, func(tx store.Tx) (err error) {
		var state runs.Schedule
		if r, state, err = sc.dueRequest(tx, schedule, times, slot); err != nil || r == nil {
			return err
		}
		if _, err := sc.create(tx, schedule, state, r, now); err != nil {
			return err
		}

		state.AskedFor, state.Request = r.Slot, r.ID
		return runs.Schedules.Put(tx, schedule.Key(), state)
	})
	if err != nil {
		return err
	}

	if r != nil {
		sc.Kick(r.ID)
	}
	return nil
}

// dueRequest returns the run that a schedule with `ask` should now put up for approval, or nil, and the schedule's state. slot is the time
// at which the run is to start. It waits for the schedule's last run, whose work the plan must not repeat.
// It asks for nothing that a freeze or a maintenance window forbids.
func (sc *Scheduler) dueRequest(tx store.Tx, schedule config.Schedule, times timetable.Timetable,
	slot time.Time) (*runs.Run, runs.Schedule, error) {
	state, known, err := runs.Schedules.Get(tx, schedule.Key())
	if err != nil || !known {
		return nil, state, err
	}

	hasAsked := state.AskedFor.Equal(slot)
	// An earlier scheduled time has to be recorded first.
	hasUnrecordedSlot := times.Next(state.Last).Before(slot)
	if state.Paused != nil || hasAsked || hasUnrecordedSlot {
		return nil, state, nil
	}

	if state.Run != "" {
		if _, isOpen, err := runs.ActiveState(tx, state.Run); err != nil || isOpen {
			return nil, state, err
		}
	}

	r, err := sc.Queues.Rules.RequestFor(schedule, slot)
	if err != nil {
		return nil, state, err
	}

	answer, err := sc.Queues.AskGate(tx, r, gate.Request, gate.Found{})
	if err != nil || !answer.Starts() {
		return nil, state, err
	}
	return &r, state, nil
}

// hasApprovedRunAtSameTime reports whether a schedule with `ask` has an approved run on the same cluster for the scheduled time slot.
// That run may start some minutes late, and must not do so without the backup before it, or the `start` after it.
func (sc *Scheduler) hasApprovedRunAtSameTime(tx store.Tx, schedule config.Schedule, slot time.Time) (bool, error) {
	ids, err := runs.OfNight(tx, schedule.Cluster, slot)
	if err != nil {
		return false, err
	}

	for _, id := range ids {
		r, _, err := runs.Get(tx, id)
		if err != nil {
			return false, err
		}

		isApproved := r.State == runs.Queued || !r.Started.IsZero()
		if gate.IsAskedAhead(r) && isApproved {
			return true, nil
		}
	}
	return false, nil
}

// slotOfRequest decides what became of a scheduled time for which the schedule asked for approval in advance. Depending on the state of
// that request, it returns a record that says ran, skipped or missed. It pings the schedule's monitor if that is due, and starts nothing.
func (sc *Scheduler) slotOfRequest(tx store.Tx, schedule config.Schedule, state runs.Schedule, now time.Time,
	whyMissed missExplainer) (runs.Slot, error) {
	withdrawn := runs.Slot{At: state.AskedFor, Outcome: runs.SlotSkipped, Why: "its request was withdrawn"}
	if state.Request == "" {
		return withdrawn, nil
	}

	r, kept, err := runs.Get(tx, state.Request)
	if err != nil {
		return runs.Slot{}, err
	}
	approval, _, err := runs.GetApproval(tx, state.Request)
	if err != nil {
		return runs.Slot{}, err
	}
	isRestored, err := auditlog.RestoredSince(tx, r.Asked)
	if err != nil {
		return runs.Slot{}, err
	}

	ran := runs.Slot{At: state.AskedFor, Outcome: runs.SlotRan, Run: r.ID}
	missed := func(why string) runs.Slot { return runs.Slot{At: state.AskedFor, Outcome: runs.SlotMissed, Why: why} }
	reportsItsOwnEnd := r.State == runs.Succeeded || r.State == runs.Failed || !r.Started.IsZero()

	switch {
	case !kept:
		return runs.Slot{At: state.AskedFor, Outcome: runs.SlotSkipped, Why: "its request had ended"}, nil
	case r.State == runs.Cancelled:
		return withdrawn, nil
	case reportsItsOwnEnd:
		if schedule.Ping != "" && pings.IsEarly(r) { // The run ended before its time, but the monitor expects the ping now.
			return ran, pings.End(tx, sc.Config, &r, runs.Notification{Run: r.ID, Cluster: schedule.Cluster, Text: r.Verdict.Summary})
		}
		return ran, nil
	// A restore of alsbot's store may have lost the record of the run's start.
	case isRestored && now.Sub(r.At) > onTime:
		return missed(whyMissed(r.At, now)), nil
	case r.State == runs.Rejected, r.State == runs.Void:
		return missed("run " + r.ID + " " + statewords.Of(r.State).Ended), nil
	case len(approval.Votes) < max(approval.Quorum, 1):
		return missed("run " + r.ID + " wasn't approved in time"), nil
	case now.Sub(r.At) >= gate.StartBy:
		return missed(whyMissed(r.At, now)), nil
	}

	return ran, sc.pingStart(tx, schedule, r)
}
