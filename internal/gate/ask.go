package gate

import (
	"cmp"
	"time"

	"alsbot/internal/runs"
)

// This file has the rules for the request of a schedule with `ask`. All other rules treat it as a run with --at.

// Ask is how such a request stands with its schedule.
type Ask struct {
	// Changed is true if the config no longer has the schedule with that command and that time.
	Changed bool
	// Paused is true if the schedule has been paused since the request.
	Paused bool
	// Recorded is true once the scheduler has recorded the run's time. The earlier schedules of its night have their runs by then.
	Recorded bool
}

// IsAskedAhead reports whether a schedule has requested a run before its time, for approval.
func IsAskedAhead(r runs.Run) bool { return !r.Slot.IsZero() && !r.At.IsZero() }

// stillScheduled withdraws the request of a schedule that no longer wants it.
func (q question) stillScheduled() *Answer {
	switch {
	case q.Ask.Changed:
		return q.end(runs.Cancelled, "its schedule was changed or removed")
	case q.Ask.Paused:
		return q.end(runs.Cancelled, "its schedule was paused")
	}
	return nil
}

// slotRecorded keeps an approved run from overtaking a backup that is scheduled for the same moment, and has no run yet.
func (q question) slotRecorded() *Answer {
	if !IsAskedAhead(q.run) || q.Ask.Recorded || q.now.Before(q.run.Slot) {
		return nil
	}
	return cmp.Or(q.inTime(), wait(Time, q.now.Add(time.Second), ""))
}
