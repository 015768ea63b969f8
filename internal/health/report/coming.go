package report

import (
	"slices"
	"time"
)

// Event is an entry in the list of what is coming: a run that waits, or the next time of a schedule. The daily report
// also has an event for each maintenance window that opens, with neither Run nor Schedule.
type Event struct {
	// At is when the event is due. For a run in the queue, it is the present time.
	At   time.Time `json:"at"`
	What string    `json:"what"`
	// Run is the ID of a waiting run, even if a schedule requested it.
	Run string `json:"run,omitempty"`
	// By is the requester of the run.
	By string `json:"by,omitempty"`
	// InQueue is true if the run is due and waits for its turn.
	InQueue bool `json:"in_queue,omitempty"`
	// Asks is true if the run will ask for approval when it is due.
	Asks bool `json:"will_need_approval,omitempty"`
	// Schedule names a schedule whose run doesn't exist yet.
	Schedule string `json:"schedule,omitempty"`
	// Command is the command of that schedule.
	Command string `json:"-"`
	// Paused is true if the schedule is paused.
	Paused bool `json:"paused,omitempty"`
	// Cluster is "" for a schedule that covers all clusters.
	Cluster string `json:"cluster,omitempty"`
	// Group names the group of a schedule that has one. Each of its clusters has an event, except for the daily report.
	Group string `json:"group,omitempty"`
	// Skipped is a clause that says why the event won't start, or "" if it will.
	Skipped string `json:"skipped,omitempty"`
	// Frozen is the cluster whose freeze is the reason in Skipped, and Freeze contains that freeze's terms: "frozen until …".
	Frozen string `json:"-"`
	Freeze string `json:"-"`
	// Resumes is when a skipped schedule runs again, if that is known.
	Resumes time.Time `json:"resumes,omitzero"`

	eachFrozen bool // The event stands for several clusters, and each has the same freeze.
}

// Starting returns the coming runs and scheduled times that will really start, in order. It drops the events with a reason in Skipped,
// such as a freeze. If it is known when a skipped schedule runs again, it is listed at that time.
func Starting(events []Event) []Event {
	var starting []Event
	for _, e := range events {
		if e.Skipped == "" {
			starting = append(starting, e)
		}
	}

	for _, e := range events {
		if !e.Resumes.IsZero() {
			e.At = e.Resumes
			e.Skipped = ""
			e.Frozen = ""
			e.Resumes = time.Time{}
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
		return e.ShortReason()
	}
	shown[e.Skipped] = true
	return e.Skipped
}

// ShortReason returns why an event is skipped, without the end, the author and the reason of a freeze.
func (e Event) ShortReason() string {
	switch {
	case e.eachFrozen:
		return "each is frozen"
	case e.Frozen != "":
		return "@" + e.Frozen + " is frozen"
	}
	return e.Skipped
}
