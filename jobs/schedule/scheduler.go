// Package schedule starts the runs of the config's schedules. Each time of a schedule is a slot, and is recorded once: as run,
// skipped or missed.
//
// gocron only wakes the scheduler. It forgets everything at a restart and can't catch up, so the slots are in the store. members.go moves
// a schedule's record when its key changes, and report.Fold joins the schedules of a group again for display.
package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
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

// NextTimes returns the next times of a schedule in its zone, as people read them.
func NextTimes(s config.Schedule, now time.Time, n int) (times []string) {
	at, err := timetable.Parse(s.Cron, s.Timezone)
	for t := at.Next(now); err == nil && len(times) < n && !t.IsZero(); t = at.Next(t) {
		times = append(times, strings.TrimSuffix(t.Format("Mon 2006-01-02 15:04:05"), ":00"))
	}
	return times
}

// timer is one cron line in one zone, and the schedules that share it.
type timer struct {
	at        timetable.Timetable
	schedules []config.Schedule
	checks    *slotChecks
	// quietFrom is the time of the last check, if that has found nothing to settle.
	quietFrom time.Time
}

// bells returns the times at which the timer has work: its slots, and the times at which its schedules ask.
func (t *timer) bells() []gocron.Cron {
	all := []gocron.Cron{t.at}
	for _, s := range t.schedules {
		if s.Ask > 0 {
			all = append(all, earlier{t.at, s.Ask})
		}
	}
	return all
}

// quiet reports whether a check would find nothing again. That is no longer known once the clock has been set back.
func (t *timer) quiet(now time.Time) bool {
	return !t.quietFrom.IsZero() && !now.Before(t.quietFrom) && now.Before(t.at.Next(t.quietFrom))
}

// idle reports whether no slot has come since the timer's schedules were last settled.
func (t *timer) idle() bool { return t.at.Next(t.checks.lastGood()).After(time.Now()) }

// gocronLog passes gocron's messages to alsbot's log. Its info messages become debug messages, because operators don't need them.
type gocronLog struct{ *slog.Logger }

func (l gocronLog) Info(msg string, args ...any) { l.Debug(msg, args...) }

// Run handles the slots that passed while alsbot was down, and then each slot when it comes, until ctx ends.
func (sc *Scheduler) Run(ctx context.Context) error {
	timers, err := sc.registerSchedules(ctx)
	if err != nil {
		return err
	}

	sched, err := gocron.NewScheduler(gocron.WithLogger(gocronLog{sc.Log}))
	if err != nil {
		return fmt.Errorf("making the scheduler: %w", err)
	}

	// Every timer rings the same bell, so that the schedules of one moment are settled together and in order.
	bell := make(chan struct{}, 1)
	ring := gocron.NewTask(func() {
		select {
		case bell <- struct{}{}:
		default:
		}
	})

	for _, t := range timers {
		for _, at := range t.bells() {
			if _, err := sched.NewJob(gocron.CronJob("", false), ring, gocron.WithCronImplementation(at)); err != nil {
				return fmt.Errorf("scheduling %s: %w", t.schedules[0].Name, err)
			}
		}
	}

	sc.settleDue(ctx, timers)
	close(sc.CaughtUp)
	sched.Start()

	// Timers run on the monotonic clock. When the wall clock jumps or a zone's rules change, this
	// ticker finds the slots that have become due.
	tick := time.NewTicker(onTime / 2)
	defer tick.Stop()

	for ctx.Err() == nil {
		sc.askDue(ctx, timers)
		sc.catchUpDue(ctx)
		select {
		case <-ctx.Done():
		case <-bell:
			sc.settleDue(ctx, slices.DeleteFunc(slices.Clone(timers), (*timer).idle))
		case <-tick.C:
			sc.settleDue(ctx, timers)
		}
	}

	if err := sched.Shutdown(); err != nil {
		sc.Log.Warn("stopping the scheduler", "error", err)
	}
	return nil
}

// registerSchedules stores the config's schedules and returns their timers. For a schedule that is new, is back in the config or
// has another cron line, slots count from now on. A changed command resets the count of failures.
func (sc *Scheduler) registerSchedules(ctx context.Context) ([]*timer, error) {
	now := time.Now().UTC().Round(0)
	if err := sc.Store.Update(ctx, func(tx store.Tx) error {
		stored, err := storedSchedules(tx)
		if err = errors.Join(err, sc.moveRecords(tx, stored)); err != nil {
			return err
		}

		for _, s := range sc.Config.Schedules {
			known, ok, err := runs.Schedules.Get(tx, s.Key())
			if err != nil {
				return err
			}

			before := known
			if !ok || known.Gone {
				known.Paused = cmp.Or(known.Paused, commonPause(stored[s.Name]))
			}

			if known.Command != "" && known.Command != CommandOf(s) {
				known.Failing = ""
				known.Failures = 0
				known.Good = time.Time{}
				known.From = now
			}

			known.Command = CommandOf(s)
			if line := cronLineOf(s); !ok || known.Gone || known.Line != line {
				known.Name = s.Key()
				known.Line = line
				known.Since = now
				known.Last = now
				known.Gone = false
			}

			if known == before {
				continue
			}
			if err := runs.Schedules.Put(tx, s.Key(), known); err != nil {
				return err
			}
		}

		return sc.markRemoved(tx)
	}); err != nil {
		return nil, err
	}

	return sc.timers()
}

func cronLineOf(s config.Schedule) string { return s.Cron + " " + s.Timezone }

// timers returns a timer for each cron line and zone of the config.
func (sc *Scheduler) timers() ([]*timer, error) {
	byLine := map[string]*timer{}
	var timers []*timer
	for _, s := range sc.Config.Schedules {
		line := cronLineOf(s)
		if byLine[line] == nil {
			at, err := timetable.Parse(s.Cron, s.Timezone)
			if err != nil {
				return nil, err
			}
			byLine[line] = &timer{at: at, checks: newSlotChecks()}
			timers = append(timers, byLine[line])
		}
		byLine[line].schedules = append(byLine[line].schedules, s)
	}

	return timers, nil
}

// markRemoved marks the stored schedules that the config no longer has.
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

	for _, s := range gone {
		s.Gone = true
		err = errors.Join(err, runs.Schedules.Put(tx, s.Name, s))
	}

	return err
}

// CommandOf returns a schedule's command as a person would type it.
func CommandOf(s config.Schedule) string {
	if where := cmp.Or(s.Cluster, s.Group); where != "" {
		return s.Command + " @" + where
	}
	return s.Command
}
