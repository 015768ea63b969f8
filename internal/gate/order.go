package gate

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// Position is what decides the order of runs that join a queue.
type Position struct {
	Due, Asked time.Time
	Schedule   int // the index in the config of the run's schedule
	ID         string
}

// PositionOf returns what decides a run's order among the runs that are about to join a cluster's queue. That is mainly the time at which
// it is due. schedule is the index of its schedule in the config, if any.
func PositionOf(r runs.Run, p Policy, schedule int) Position {
	due := r.Asked
	switch {
	// The run, or its run on a group, has --at.
	case !TimeOf(r).IsZero():
		due = TimeOf(r)
	case !r.Queued.IsZero(): // The run has waited for its window since then.
		due = r.Queued
	// Slot is the time for which a schedule started the run.
	case !r.Slot.IsZero():
		due = r.Slot
	}
	return Position{Due: StartsAt(r, due, p), Asked: cmp.Or(r.Slot, r.Asked), Schedule: schedule, ID: r.ID}
}

// Compare orders runs by when they are due, then by their requests. Schedules of one moment have the order of the config.
func Compare(a, b Position) int {
	return cmp.Or(a.Due.Compare(b.Due), a.Asked.Compare(b.Asked), cmp.Compare(a.Schedule, b.Schedule), strings.Compare(a.ID, b.ID))
}

// StartsAt returns the earliest time at which a run may start: its --at, the opening of a maintenance window, or now.
func StartsAt(r runs.Run, now time.Time, p Policy) time.Time {
	if r.State == runs.Planned {
		now = latest(now, r.Slot) // A forecast asks about a schedule's time that is still to come.
	}
	// The run belongs to a run on a group, and was created before its cluster's turn. It waits for the group's --at.
	if IsEarly(r) {
		now = latest(now, TimeOf(r))
	}

	if r.At.After(now) {
		return r.At
	}
	if !p.Windowed(r) || r.State == runs.Running { // A run that has started may outlast its window.
		return now
	}
	return now.Add(p.Cluster.Opens(now))
}

// HoldsPlace reports whether a new run joins its queue at once, before it has a plan. Otherwise a run that is
// planned more quickly would overtake it. A run that waits for approval, its time or its window holds no place.
func HoldsPlace(r runs.Run, now time.Time, p Policy) bool {
	isChange := r.Effect != model.Read && !r.Request.Dry
	return isChange && !p.NeedsApproval && !StartsAt(r, now, p).After(now)
}

// IsDue reports whether a queued run belongs in its queue now. A run whose cluster was renamed since the request doesn't.
func IsDue(r runs.Run, now time.Time, p Policy) bool {
	return !isRenamed(r, p) && !StartsAt(r, now, p).After(now)
}

func (q question) startsAt() time.Time { return StartsAt(q.run, q.now, q.Policy) }

// isRenamed reports whether the config gave the run's cluster another name since the request.
func isRenamed(r runs.Run, p Policy) bool {
	return p.Cluster.Name != "" && p.Cluster.Name != r.Request.Cluster
}

// takesItsPlace tells the caller to put a run that is due into its cluster's queue. This rule comes before most rules that end a run,
// so that the runs which are due at the same time learn how this run ends.
func (q question) takesItsPlace() *Answer {
	if q.Queue.Joined || !IsDue(q.run, q.now, q.Policy) {
		return nil
	}
	return wait(Place, q.now, "")
}

// sameName holds back a run whose cluster was renamed. A forecast says that such a run expires.
func (q question) sameName() *Answer {
	if !isRenamed(q.run, q.Policy) {
		return nil
	}

	why := fmt.Sprintf("@%s is now @%s", q.run.Request.Cluster, q.Cluster.Name)
	if q.Moment == Forecast {
		return q.end(runs.Expired, why)
	}
	return wait(Name, time.Time{}, why)
}

// timeHasCome makes a run wait until the time of its --at.
func (q question) timeHasCome() *Answer {
	if !TimeOf(q.run).After(q.now) {
		return nil
	}
	return wait(Time, TimeOf(q.run), "")
}

// timeInWindow ends a run that needs a maintenance window, if its --at is outside all windows.
func (q question) timeInWindow() *Answer {
	if !q.outsideWindows(q.run.At) {
		return nil
	}
	return q.end(runs.Void, q.run.Request.Flag(model.FlagAt)+" is outside the maintenance windows of @"+q.Cluster.Name)
}

// outsideWindows reports whether the run needs a maintenance window, and none is open at a time. It is false for the zero time.
func (q question) outsideWindows(at time.Time) bool {
	return !at.IsZero() && q.Windowed(q.run) && q.Cluster.Opens(at) > 0
}

// windowOpen makes a run that needs a maintenance window wait for the next one, if none is open. It ends the run instead if it was meant
// for a certain time, or if its hooks have already run.
func (q question) windowOpen() *Answer {
	switch {
	case !q.outsideWindows(q.now):
		return nil
	case q.Moment == AfterHooks:
		return q.end(runs.Failed, "the maintenance window closed while the hooks ran")
	case !q.run.At.IsZero():
		return q.end(runs.Expired, "its maintenance window closed before it could start")
	}
	return wait(Window, q.startsAt(), "")
}

// turnHasCome makes a run wait until it is first in its queue and the cluster is free.
func (q question) turnHasCome() *Answer {
	if q.Queue.Free {
		return nil
	}

	answer := wait(Turn, time.Time{}, "")
	// A run of another cluster may be in the way, for example because it reboots the alsbot host.
	answer.Behind = q.Queue.Neighbour
	return answer
}

// announce answers a screen that shows upcoming runs, for a run that no rule stops. It says when the run is due, and whether it waits for
// its time, a maintenance window or its turn in the queue. It checks the time of --at again, because the windows may have changed.
func (q question) announce() *Answer {
	if q.outsideWindows(q.run.At) {
		return q.timeInWindow()
	}

	answer := wait(Window, q.startsAt(), "")
	switch {
	case !answer.Until.After(q.now):
		answer.For = Turn
	case answer.Until.Equal(TimeOf(q.run)) || answer.Until.Equal(q.run.Slot):
		answer.For = Time
	}

	answer.Asks = q.NeedsApproval && q.lacksVotes()
	return answer
}
