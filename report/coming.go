package report

import (
	"slices"
	"strings"
	"time"
)

// Event is an entry in the list of what is coming: a run that waits, or the next time of a schedule. The daily report
// also has an event for each maintenance window that opens, with neither Run nor Schedule.
type Event struct {
	At       time.Time `json:"at"` // when it is due; the present for a run in the queue
	What     string    `json:"what"`
	Run      string    `json:"run,omitempty"`                // the ID of a run that waits, even if a schedule has requested it
	By       string    `json:"by,omitempty"`                 // who requested the run
	InQueue  bool      `json:"in_queue,omitempty"`           // the run is due, and waits for its turn
	Asks     bool      `json:"will_need_approval,omitempty"` // the run asks for approval when it is due
	Schedule string    `json:"schedule,omitempty"`           // the name of a schedule whose run doesn't exist yet
	Paused   bool      `json:"paused,omitempty"`             // the schedule is paused
	Cluster  string    `json:"cluster,omitempty"`            // "" for a schedule that covers all clusters
	Skipped  string    `json:"skipped,omitempty"`            // why it won't start, as a clause; "" if it will
	Resumes  time.Time `json:"resumes,omitzero"`             // when a skipped schedule runs again, if that is known
}

// Starting returns the events that will start, in order. A skipped schedule stands at the time when it runs again.
func Starting(events []Event) []Event {
	starting := slices.DeleteFunc(slices.Clone(events), func(e Event) bool { return e.Skipped != "" })
	for _, e := range events {
		if !e.Resumes.IsZero() {
			e.At, e.Skipped, e.Resumes = e.Resumes, "", time.Time{}
			starting = InsertEvent(starting, e)
		}
	}
	return starting
}

// InsertEvent adds an event to an ordered list, behind the queued runs and all events that aren't later.
func InsertEvent(events []Event, e Event) []Event {
	i := slices.IndexFunc(events, func(other Event) bool { return !other.InQueue && other.At.After(e.At) })
	if i < 0 {
		i = len(events)
	}
	return slices.Insert(events, i, e)
}

// Reasons remembers which reasons a screen has shown, so that one freeze is described once however many events it skips.
type Reasons map[string]bool

// Of returns why an event is skipped: in full the first time, and in short after that.
func (shown Reasons) Of(e Event) string {
	if shown[e.Skipped] {
		return e.shortReason()
	}
	shown[e.Skipped] = true
	return e.Skipped
}

// shortReason returns why an event is skipped, without the end, the author and the reason of a freeze.
func (e Event) shortReason() string {
	short, _, _ := strings.Cut(e.Skipped, " until ")
	return short
}
