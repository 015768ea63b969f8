package gate

import (
	"time"

	"alsbot/internal/runs"
)

// This file contains the rules for the request of a schedule with `ask`. All other rules treat it as a run with --at.

// Ask is the state of the schedule that made such a request.
type Ask struct {
	// Changed is true if the config no longer contains the schedule with that command and that time.
	Changed bool
	// Paused is true if the schedule was paused since the request.
	Paused bool
	// Recorded is true once the scheduler has recorded the run's time. The earlier schedules of its night have their runs by then.
	Recorded bool
}

// IsAskedAhead reports whether a schedule requested a run before its time, for approval.
func IsAskedAhead(r runs.Run) bool { return !r.Slot.IsZero() && !r.At.IsZero() }

// stillScheduled cancels a run that a schedule created in advance for approval, if the schedule was changed, removed or paused since.
func (q question) stillScheduled() *Answer {
	switch {
	case q.Ask.Changed:
		return q.end(runs.Cancelled, "its schedule was changed or removed")
	case q.Ask.Paused:
		return q.end(runs.Cancelled, "its schedule was paused")
	}
	return nil
}

// slotRecorded delays a run that a schedule created in advance for approval, until the scheduler has handled its scheduled time, the slot.
// Otherwise it could overtake a backup that is scheduled for the same moment, and has no run yet.
func (q question) slotRecorded() *Answer {
	isDueRequest := IsAskedAhead(q.run) && !q.now.Before(q.run.Slot)
	if !isDueRequest || q.Ask.Recorded {
		return nil
	}
	if expired := q.inTime(); expired != nil {
		return expired
	}
	return wait(Time, q.now.Add(time.Second), "")
}
