package queue

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/gate"
	"alsbot/internal/health/report"
	"alsbot/internal/runs"
	"alsbot/internal/text/statewords"
	"alsbot/store"
)

// This file makes the one list of what is coming. The gate says when each entry is due, whether it will start, and in which order.
// Slack's Home tab, the daily report, `approvals` and `schedule list` only print the list.

// slotsAhead is how many times of a skipped schedule are tried to find its next run.
const slotsAhead = 50

// comingEntry is an event, together with what decides its position in the list.
type comingEntry struct {
	report.Event
	position gate.Position
	inQueue  int // the position in its queue
}

// rank returns a sort key that orders the entries in a queue by their position there, and before all other entries.
func (e comingEntry) rank() int {
	if e.InQueue {
		return e.inQueue
	}
	return math.MaxInt
}

// Coming lists the waiting runs and the next time of each schedule, for the clusters that shown accepts. Runs that are in a queue
// come first, and the rest follows in the order of their starts.
func (q *Manager) Coming(tx store.Tx, shown func(cluster string) bool) ([]report.Event, error) {
	entries, err := q.comingRuns(tx, shown)
	if err != nil {
		return nil, err
	}

	waiting := map[string]report.Event{}
	for _, e := range entries {
		waiting[e.Run] = e.Event
	}

	for _, s := range q.Config.Schedules {
		if !q.Config.ScheduleWithin(s, shown) {
			continue
		}
		e, err := q.comingSchedule(tx, s, waiting)
		if err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}

	slices.SortStableFunc(entries, func(a, b comingEntry) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), gate.Compare(a.position, b.position))
	})

	var events []report.Event
	for _, e := range entries {
		events = append(events, e.Event)
	}

	return events, nil
}

// comingRuns returns the runs that wait for their time, their window or their turn.
func (q *Manager) comingRuns(tx store.Tx, shown func(cluster string) bool) (entries []comingEntry, err error) {
	queues := map[string][]string{} // This caches the IDs in each queue, by the queue's name.
	isWaiting := func(s runs.State) bool { return s == runs.Queued || s == runs.Awaiting }
	err = runs.EachActive(tx, isWaiting, func(r runs.Run) error {
		c, isConfigured := q.Config.Cluster(r.Request.Cluster) // The cluster may have another name by now.
		isShown := isConfigured && shown(c.Name)
		if !isShown || !r.IsComing() {
			return nil
		}

		entry, err := q.forecastEntry(tx, r)
		if err != nil {
			return err
		}

		entry.What = r.BriefWithoutTime()
		entry.Run = r.ID
		entry.By = r.By.Name()
		entry.Cluster = c.Name

		name := runs.QueueOf(r.Request)
		if _, isCached := queues[name]; !isCached {
			if queues[name], err = runs.Queue(tx, name); err != nil {
				return err
			}
		}

		if i := slices.Index(queues[name], r.ID); i >= 0 {
			entry.InQueue = true
			entry.inQueue = i
		}

		entries = append(entries, entry)
		return nil
	})

	return entries, err
}

// comingSchedule returns the entry for the next time of a schedule. If that time will be skipped, the entry also says when the schedule
// resumes. waiting contains the events of the waiting runs, by ID.
func (q *Manager) comingSchedule(tx store.Tx, s config.Schedule, waiting map[string]report.Event) (comingEntry, error) {
	times, err := timetable.Parse(s.Cron, s.Timezone)
	if err != nil {
		return comingEntry{}, err
	}

	stored, _, err := runs.Schedules.Get(tx, s.Key())
	if err != nil {
		return comingEntry{}, err
	}

	lastRun := waiting[stored.Run]
	slot := times.Next(time.Now())
	entry, err := q.forecastSlot(tx, s, slot, lastRun)
	if err != nil {
		return comingEntry{}, err
	}

	if stored.AskedFor.Equal(slot) {
		if err := entry.followRequest(tx, stored.Request); err != nil {
			return comingEntry{}, err
		}
	}

	entry.What = s.Name + ": " + s.Command
	entry.Command = s.Command
	entry.Schedule = s.Name
	entry.Cluster = s.Cluster
	entry.Group = s.Group

	if stored.Paused != nil {
		entry.Paused = true
		entry.Frozen = ""
		entry.Skipped = "paused by " + stored.Paused.By.Name()
		return entry, nil
	}
	// Skipped says why the schedule won't run at that time, and is "" if it will.
	if entry.Skipped == "" {
		return entry, nil
	}

	// Find the first later slot that won't be skipped.
	for i := 0; i < slotsAhead && entry.Resumes.IsZero(); i++ {
		slot = times.Next(slot)
		if slot.IsZero() {
			break
		}

		later, err := q.forecastSlot(tx, s, slot, lastRun)
		if err != nil {
			return comingEntry{}, err
		}
		if later.Skipped == "" {
			entry.Resumes = later.At
		}
	}

	return entry, nil
}

// followRequest corrects the forecast for a schedule's next time, for which the schedule has already requested approval. id is the ID of
// the requested run, or "" if the request was withdrawn.
func (e *comingEntry) followRequest(tx store.Tx, id string) error {
	if id == "" {
		e.Skipped = "its request was withdrawn"
		return nil
	}

	r, exists, err := runs.Head(tx, id)
	if err != nil {
		return err
	}

	switch {
	case !exists:
		e.Skipped = "its request has ended"
	case r.State == runs.Succeeded:
		e.Skipped = "there was nothing to do"
	case r.State.Final():
		e.Skipped = fmt.Sprintf("its request, run %s, %s", id, statewords.Of(r.State).Ended)
	}

	// A queued run has its approvals.
	e.Asks = r.State != runs.Queued
	return nil
}

// forecastSlot says whether a schedule will run at one of its times (slot), or why that time will be skipped. lastRun is the event of the
// schedule's last run, if that run still waits.
func (q *Manager) forecastSlot(tx store.Tx, s config.Schedule, slot time.Time, lastRun report.Event) (comingEntry, error) {
	r, refusal := q.Rules.RequestFor(s, slot)
	r.Asked = slot.UTC()
	if refusal != nil { // The refusal is the forecast, and no failure of forecasting.
		return comingEntry{At: slot, Skipped: refusal.Error(), position: q.Position(r)}, nil
	}

	entry, err := q.forecastEntry(tx, r)
	if err != nil {
		return comingEntry{}, err
	}

	entry.At = entry.At.In(slot.Location())
	if entry.Skipped == "" && lastRun.At.After(slot) { // A schedule has one open run at most.
		entry.Skipped = fmt.Sprintf("its last run, %s, will still be waiting", lastRun.Run)
	}
	return entry, nil
}

// forecastEntry returns when a run is due, and why it won't start then if that is already known, for example because of a freeze.
func (q *Manager) forecastEntry(tx store.Tx, r runs.Run) (entry comingEntry, err error) {
	answer, err := q.Forecast(tx, r)
	if err != nil {
		return comingEntry{}, err
	}

	entry.position = q.Position(r)
	entry.At = answer.Until
	entry.Asks = answer.Asks
	if answer.Ends() {
		entry.Skipped = answer.Why
		entry.Frozen = answer.Frozen
		entry.Freeze = answer.Freeze
	}
	return entry, nil
}
