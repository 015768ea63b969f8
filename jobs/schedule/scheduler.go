// Package schedule starts the runs of the config's schedules. Each time of a schedule is a slot, and is recorded once: as run,
// skipped or missed.
//
// gocron only wakes the scheduler. It forgets everything at a restart and can't catch up, so the slots are in the store. members.go moves
// a schedule's record when its key changes, and report.Fold joins the schedules of a group again for display.
package schedule

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/go-co-op/gocron/v2"

	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/queue"
	"alsbot/store"
)

// onTime is how long after its time a slot still counts as on time.
const onTime = time.Minute

// Scheduler starts the runs of the config's schedules, and records what became of each slot.
type Scheduler struct {
	Config   *config.Config
	Store    store.Store
	Log      *slog.Logger
	Commands model.Catalogue
	Queues   *queue.Manager
	Kick     func(run string) // wakes the driver of a run
	// CaughtUp is closed once the slots that passed while alsbot was down are recorded.
	CaughtUp chan struct{}
}

// NextTimes returns the next n times of a schedule in its zone, as people read them. It returns none for an invalid cron line.
func NextTimes(s config.Schedule, now time.Time, n int) (times []string) {
	table, err := timetable.Parse(s.Cron, s.Timezone)
	if err != nil {
		return nil
	}

	for t := table.Next(now); len(times) < n && !t.IsZero(); t = table.Next(t) {
		times = append(times, strings.TrimSuffix(t.Format("Mon 2006-01-02 15:04:05"), ":00"))
	}
	return times
}

// timer is one cron line in one zone, and the schedules that share it.
type timer struct {
	times     timetable.Timetable
	schedules []config.Schedule
	checks    *slotChecks
	// quietFrom is the time of the last check, if that check found no slot to settle.
	quietFrom time.Time
}

// wakeTimes returns the timetables by which the scheduler has to wake up for one cron line. The first has the scheduled times themselves.
// The others have the earlier times at which schedules with `ask` request approval.
func (t *timer) wakeTimes() []gocron.Cron {
	tables := []gocron.Cron{t.times}
	for _, s := range t.schedules {
		if s.Ask > 0 {
			tables = append(tables, advancedTimetable{Timetable: t.times, by: s.Ask})
		}
	}
	return tables
}

// isQuiet reports whether the store needn't be checked for due runs. That is so if the last check, at quietFrom, found none, and no
// scheduled time has come since. That is no longer known once the clock was set back.
func (t *timer) isQuiet(now time.Time) bool {
	if t.quietFrom.IsZero() || now.Before(t.quietFrom) {
		return false
	}
	return now.Before(t.times.Next(t.quietFrom))
}

// isIdle reports whether no slot has come since the timer's schedules were last settled.
func (t *timer) isIdle() bool { return t.times.Next(t.checks.lastGood()).After(time.Now()) }

// withNewSlots returns the timers for which a scheduled time has come since their last successful check.
func withNewSlots(timers []*timer) (busy []*timer) {
	for _, t := range timers {
		if !t.isIdle() {
			busy = append(busy, t)
		}
	}
	return busy
}

// gocronLog passes gocron's messages to alsbot's log. Its info messages become debug messages, because operators don't need them.
type gocronLog struct{ *slog.Logger }

func (l gocronLog) Info(msg string, args ...any) { l.Debug(msg, args...) }

// Run starts the runs of the config's schedules at their times, until ctx ends. It first handles the times that passed while alsbot was
// down. It also requests approvals in advance, and starts the retries of failed runs.
func (sc *Scheduler) Run(ctx context.Context) error {
	timers, err := sc.registerSchedules(ctx)
	if err != nil {
		return err
	}

	cron, err := gocron.NewScheduler(gocron.WithLogger(gocronLog{sc.Log}))
	if err != nil {
		return fmt.Errorf("making the scheduler: %w", err)
	}

	// All timers signal on the same channel, so that the schedules of one moment are settled together and in order.
	wake := make(chan struct{}, 1)
	wakeUp := gocron.NewTask(func() {
		select {
		case wake <- struct{}{}:
		default:
		}
	})

	for _, t := range timers {
		for _, table := range t.wakeTimes() {
			// The timetable takes the place of the cron line, which stays empty.
			const withSeconds = false
			if _, err := cron.NewJob(gocron.CronJob("", withSeconds), wakeUp, gocron.WithCronImplementation(table)); err != nil {
				return fmt.Errorf("scheduling %s: %w", t.schedules[0].Name, err)
			}
		}
	}

	sc.settleDue(ctx, timers)
	close(sc.CaughtUp)
	cron.Start()

	// Timers run on the monotonic clock. When the wall clock jumps or a zone's rules change, this
	// ticker finds the slots that have become due.
	tick := time.NewTicker(onTime / 2)
	defer tick.Stop()

	for ctx.Err() == nil {
		sc.askDue(ctx, timers)
		sc.catchUpDue(ctx)
		select {
		case <-ctx.Done():
		case <-wake:
			sc.settleDue(ctx, withNewSlots(timers))
		case <-tick.C:
			sc.settleDue(ctx, timers)
		}
	}

	if err := cron.Shutdown(); err != nil {
		sc.Log.Warn("stopping the scheduler", "error", err)
	}
	return nil
}

// registerSchedules stores the config's schedules, marks those that it no longer contains, and returns their timers.
func (sc *Scheduler) registerSchedules(ctx context.Context) ([]*timer, error) {
	now := time.Now().UTC().Round(0)
	err := sc.Store.Update(ctx, func(tx store.Tx) error {
		stored, err := storedSchedules(tx)
		if err != nil {
			return err
		}
		if err := sc.moveRecords(tx, stored); err != nil {
			return err
		}

		for _, schedule := range sc.Config.Schedules {
			if err := registerSchedule(tx, schedule, stored[schedule.Name], now); err != nil {
				return err
			}
		}
		return sc.markRemoved(tx)
	})
	if err != nil {
		return nil, err
	}

	return sc.timers()
}

// registerSchedule brings the stored state of one schedule in line with the config. If the schedule is new, is back in the config or has
// another cron line, only its times from now on count, so none counts as missed. A changed command resets the count of failures.
// siblings contains the stored records with the schedule's name, one for each cluster.
func registerSchedule(tx store.Tx, schedule config.Schedule, siblings []runs.Schedule, now time.Time) error {
	before, isStored, err := runs.Schedules.Get(tx, schedule.Key())
	if err != nil {
		return err
	}

	state := before
	isNew := !isStored || state.Gone
	if isNew && state.Paused == nil {
		state.Paused = commonPause(siblings)
	}

	if state.Command != "" && state.Command != CommandOf(schedule) {
		state.Failing = ""
		state.Failures = 0
		state.Good = time.Time{}
		state.From = now
	}
	state.Command = CommandOf(schedule)

	if line := cronLineOf(schedule); isNew || state.Line != line {
		state.Name = schedule.Key()
		state.Line = line
		state.Since = now
		state.Last = now
		state.Gone = false
	}

	if state == before {
		return nil
	}
	return runs.Schedules.Put(tx, schedule.Key(), state)
}

// cronLineOf returns a schedule's cron line with its zone, as runs.Schedule.Line stores it.
func cronLineOf(s config.Schedule) string { return s.Cron + " " + s.Timezone }

// timers returns a timer for each cron line and zone of the config.
func (sc *Scheduler) timers() ([]*timer, error) {
	byLine := map[string]*timer{}
	var timers []*timer
	for _, s := range sc.Config.Schedules {
		line := cronLineOf(s)
		if byLine[line] == nil {
			times, err := timetable.Parse(s.Cron, s.Timezone)
			if err != nil {
				return nil, err
			}
			byLine[line] = &timer{times: times, checks: newSlotChecks()}
			timers = append(timers, byLine[line])
		}
		byLine[line].schedules = append(byLine[line].schedules, s)
	}

	return timers, nil
}

// markRemoved marks the stored schedules that the config no longer contains.
func (sc *Scheduler) markRemoved(tx store.Tx) error {
	present := map[string]bool{}
	for _, s := range sc.Config.Schedules {
		present[s.Key()] = true
	}

	var gone []runs.Schedule
	err := runs.Schedules.Scan(tx, store.Range{}, func(name string, s runs.Schedule) bool {
		if !s.Gone && !present[name] {
			gone = append(gone, s)
		}
		return true
	})
	if err != nil {
		return err
	}

	for _, s := range gone {
		s.Gone = true
		if err := runs.Schedules.Put(tx, s.Name, s); err != nil {
			return err
		}
	}
	return nil
}

// CommandOf returns a schedule's command as a person would type it.
func CommandOf(s config.Schedule) string {
	if where := cmp.Or(s.Cluster, s.Group); where != "" {
		return s.Command + " @" + where
	}
	return s.Command
}
