package schedule

import (
	"context"
	"errors"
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

// earlier is a timetable whose times come some time before those of another.
type earlier struct {
	timetable.Timetable
	by time.Duration
}

// Next returns the first such time after t.
func (e earlier) Next(t time.Time) time.Time { return e.Timetable.Next(t.Add(e.by)).Add(-e.by) }

// askDue makes the requests whose time to ask has come. Each later call makes up for one that had to wait, or has failed.
func (sc *Scheduler) askDue(ctx context.Context, timers []*timer) {
	now := time.Now().UTC().Round(0)
	for _, t := range timers {
		for _, s := range t.schedules {
			if s.Ask == 0 {
				continue
			}
			if err := sc.ask(ctx, s, t.at, now); err != nil && ctx.Err() == nil {
				sc.Log.Error("requesting approval for a schedule", "schedule", s.Key(), "error", err)
			}
		}
	}
}

// ask requests the run for a schedule's next time, if that is due. Most calls only read.
func (sc *Scheduler) ask(ctx context.Context, s config.Schedule, times timetable.Timetable, now time.Time) error {
	slot := times.Next(now)
	if slot.IsZero() || slot.Sub(now) > s.Ask {
		return nil
	}

	var r *runs.Run
	err := sc.Store.View(ctx, func(tx store.Tx) (err error) {
		r, _, err = sc.dueRequest(tx, s, times, slot)
		return err
	})
	if err != nil || r == nil {
		return err
	}

	err = sc.Store.Update(ctx, func(tx store.Tx) (err error) {
		var st runs.Schedule
		if r, st, err = sc.dueRequest(tx, s, times, slot); err != nil || r == nil {
			return err
		}
		_, err = sc.create(tx, s, st, r, now)
		st.AskedFor, st.Request = r.Slot, r.ID
		return errors.Join(err, runs.Schedules.Put(tx, s.Key(), st))
	})
	if err == nil && r != nil {
		sc.Kick(r.ID)
	}

	return err
}

// dueRequest returns the run that a schedule should request now for a slot, or nil. It waits for the schedule's last run, whose work
// the plan must not repeat, and asks for nothing that a freeze or a window forbids.
func (sc *Scheduler) dueRequest(tx store.Tx, s config.Schedule, times timetable.Timetable, slot time.Time) (*runs.Run, runs.Schedule, error) {
	st, known, err := runs.Schedules.Get(tx, s.Key())
	if err != nil || !known || st.Paused != nil || st.AskedFor.Equal(slot) || times.Next(st.Last).Before(slot) {
		return nil, st, err
	}

	if st.Run != "" {
		if _, busy, err := runs.ActiveState(tx, st.Run); busy || err != nil {
			return nil, st, err
		}
	}

	r, err := sc.Queues.Rules.RequestFor(s, slot)
	if err != nil {
		return nil, st, err
	}
	if ans, err := sc.Queues.AskGate(tx, r, gate.Request, gate.Found{}); !ans.Starts() {
		return nil, st, err
	}
	return &r, st, nil
}

// sharesNight reports whether a schedule's cluster has an approved request for a slot. That run may start some minutes late, and
// must not do so without the backup before it, or the `start` after it.
func (sc *Scheduler) sharesNight(tx store.Tx, s config.Schedule, slot time.Time) (bool, error) {
	ids, err := runs.OfNight(tx, s.Cluster, slot)
	for _, id := range ids {
		r, _, unread := runs.Get(tx, id)
		err = errors.Join(err, unread)
		if gate.IsAskedAhead(r) && (r.State == runs.Queued || !r.Started.IsZero()) {
			return true, err
		}
	}
	return false, err
}

// slotOfRequest returns the row of a slot for which the schedule has made a request. It starts nothing.
func (sc *Scheduler) slotOfRequest(tx store.Tx, s config.Schedule, st runs.Schedule, now time.Time,
	why func(slot, now time.Time) string) (runs.Slot, error) {
	row := runs.Slot{At: st.AskedFor, Outcome: runs.SlotSkipped, Why: "its request was withdrawn"}
	if st.Request == "" {
		return row, nil
	}

	r, kept, err := runs.Get(tx, st.Request)
	a, _, unread := runs.GetApproval(tx, st.Request)
	restored, unknown := auditlog.RestoredSince(tx, r.Asked)
	err = errors.Join(err, unread, unknown)

	switch {
	case !kept:
		row.Why = "its request had ended"
	case r.State == runs.Cancelled:
	case r.State == runs.Succeeded, r.State == runs.Failed, !r.Started.IsZero(): // The run has reported its own end.
		row = runs.Slot{At: row.At, Outcome: runs.SlotRan, Run: r.ID}
		if s.Ping != "" && pings.IsEarly(r) {
			err = errors.Join(err, pings.End(tx, sc.Config, &r, runs.Notification{Run: r.ID, Cluster: s.Cluster, Text: r.Verdict.Summary}))
		}
	case restored && now.Sub(r.At) > onTime:
		row.Outcome, row.Why = runs.SlotMissed, why(r.At, now)
	case r.State == runs.Rejected, r.State == runs.Void:
		row.Outcome, row.Why = runs.SlotMissed, "run "+r.ID+" "+statewords.Of(r.State).Ended
	case len(a.Votes) < max(a.Quorum, 1):
		row.Outcome, row.Why = runs.SlotMissed, "run "+r.ID+" wasn't approved in time"
	case now.Sub(r.At) >= gate.StartBy:
		row.Outcome, row.Why = runs.SlotMissed, why(r.At, now)
	default:
		return runs.Slot{At: row.At, Outcome: runs.SlotRan, Run: r.ID}, errors.Join(err, sc.pingStart(tx, s, r))
	}

	return row, err
}
