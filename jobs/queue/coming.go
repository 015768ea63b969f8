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

// What is coming is one list. The gate says when each entry is due, whether it will start, and in which order.
// Home, the daily report, `approvals` and `schedule list` only print the list.

// slotsAhead is how many times of a skipped schedule are tried to find its next run.
const slotsAhead = 50

// comingEntry is an event with what decides its position in the list.
type comingEntry struct {
	report.Event
	position gate.Position
	inQueue  int // the position in its queue
}

// rank orders the entries that are in a queue by their position there, and before all others.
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
	queues := map[string][]string{}
	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Queued || s == runs.Awaiting }, func(r runs.Run) error {
		c, ok := q.Config.Cluster(r.Request.Cluster) // The cluster may have another name by now.
		if !ok || !shown(c.Name) || !r.IsComing() {
			return nil
		}

		e, err := q.forecastEntry(tx, r)
		if err != nil {
			return err
		}

		e.What = r.BriefWithoutTime()
		e.Run = r.ID
		e.By = r.By.Name()
		e.Cluster = c.Name
		name := runs.QueueOf(r.Request)
		if _, read := queues[name]; !read {
			queues[name], err = runs.Queue(tx, name)
		}

		if i := slices.Index(queues[name], r.ID); i >= 0 {
			e.InQueue = true
			e.inQueue = i
		}

		entries = append(entries, e)
		return err
	})

	return entries, err
}

// comingSchedule returns the next time of a schedule. waiting has the events of the runs that wait, by ID.
func (q *Manager) comingSchedule(tx store.Tx, s config.Schedule, waiting map[string]report.Event) (comingEntry, error) {
	times, err := timetable.Parse(s.Cron, s.Timezone)
	if err != nil {
		return comingEntry{}, err
	}

	st, _, err := runs.Schedules.Get(tx, s.Key())
	if err != nil {
		return comingEntry{}, err
	}

	slot := times.Next(time.Now())
	e, err := q.forecastSlot(tx, s, slot, waiting[st.Run])
	if err == nil && st.AskedFor.Equal(slot) {
		err = e.followRequest(tx, st.Request)
	}

	e.What = s.Name + ": " + s.Command
	e.Command = s.Command
	e.Schedule = s.Name
	e.Cluster = s.Cluster
	e.Group = s.Group
	if st.Paused != nil {
		e.Paused = true
		e.Frozen = ""
		e.Skipped = "paused by " + st.Paused.By.Name()
		return e, err
	}

	for i := 0; i < slotsAhead && err == nil && e.Skipped != "" && e.Resumes.IsZero(); i++ {
		slot = times.Next(slot)
		if slot.IsZero() {
			break
		}
		var later comingEntry
		later, err = q.forecastSlot(tx, s, slot, waiting[st.Run])
		if later.Skipped == "" {
			e.Resumes = later.At
		}
	}

	return e, err
}

// followRequest corrects the forecast of a slot by what has become of its request.
func (e *comingEntry) followRequest(tx store.Tx, id string) error {
	if id == "" {
		e.Skipped = "its request was withdrawn"
		return nil
	}

	r, kept, err := runs.Head(tx, id)
	switch {
	case !kept:
		e.Skipped = "its request has ended"
	case r.State == runs.Succeeded:
		e.Skipped = "there was nothing to do"
	case r.State.Final():
		e.Skipped = fmt.Sprintf("its request, run %s, %s", id, statewords.Of(r.State).Ended)
	}

	e.Asks = r.State != runs.Queued
	return err
}

// forecastSlot says what will become of one slot of a schedule. last is the schedule's last run, if that run still waits.
func (q *Manager) forecastSlot(tx store.Tx, s config.Schedule, slot time.Time, last report.Event) (comingEntry, error) {
	r, bad := q.Rules.RequestFor(s, slot)
	r.Asked = slot.UTC()
	if bad != nil {
		return comingEntry{At: slot, Skipped: bad.Error(), position: q.Position(r)}, nil
	}

	e, err := q.forecastEntry(tx, r)
	e.At = e.At.In(slot.Location())
	if e.Skipped == "" && last.At.After(slot) { // A schedule has one open run at most.
		e.Skipped = fmt.Sprintf("its last run, %s, will still be waiting", last.Run)
	}

	return e, err
}

// forecastEntry asks the gate when a run is due and whether it will start then.
func (q *Manager) forecastEntry(tx store.Tx, r runs.Run) (e comingEntry, err error) {
	ans, err := q.Forecast(tx, r)
	e.position = q.Position(r)
	e.At = ans.Until
	e.Asks = ans.Asks
	if ans.Ends() {
		e.Skipped = ans.Why
		e.Frozen = ans.Frozen
		e.Freeze = ans.Freeze
	}
	return e, err
}
