package policy

import (
	"errors"
	"fmt"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// This file contains the requests of schedules with `ask`.

// RequestFor returns the run of a schedule for slot, one of its cron times, without an ID. A schedule with `ask` requests approval ahead of
// that time. Its run is a request with --at, which needs approval whatever its effect. The run's Slot is set even if the schedule's command
// is refused.
func (p Rules) RequestFor(sched config.Schedule, slot time.Time) (runs.Run, error) {
	r, err := ScheduledRun(p.Config, p.Commands, sched)
	r.Slot = slot.UTC()
	if err != nil {
		return r, err
	}

	if sched.Ask > 0 {
		r.At = r.Slot
		r.Request = withTime(r.Request, model.FlagAt, slot)
		r.Text = r.Request.Command()
		r.Quorum = p.ApprovalFor(r).Quorum
	}
	return r, nil
}

// StillAsks reports whether a schedule that requested a run ahead of its time, for approval, would make the same request with the present
// config. It is false if the schedule was removed, or if its time or command changed.
func (p Rules) StillAsks(r runs.Run) bool {
	i := p.ScheduleOf(r)
	if i < 0 {
		return false
	}

	sched := p.Config.Schedules[i]
	times, err := timetable.Parse(sched.Cron, sched.Timezone)
	if err != nil {
		return false
	}

	slot := times.Next(r.Slot.Add(-time.Second)) // This is the run's own scheduled time, if the cron line still has that time.
	present, err := p.RequestFor(sched, slot)
	return err == nil && present.Text == asRequested(r)
}

// timesCompared is how many times of a cron line are compared with `ask`. They cover a year of a daily line.
const timesCompared = 400

// AskProblem checks a schedule's key `ask`, which says how long before each cron time the schedule requests approval of its run r.
// It returns why that can't work, or nil if it can, or if the schedule has no `ask`.
func (p Rules) AskProblem(sched config.Schedule, r runs.Run) error {
	switch {
	case sched.Ask == 0:
		return nil
	case !p.Config.HasSlack():
		return errors.New("`ask` needs Slack, where people approve: connect Slack, or remove `ask`")
	case ReadOnly(r):
		return fmt.Errorf("%q changes nothing, so nobody has to approve it: remove `ask`", sched.Command)
	case sched.Ask > maxAhead:
		return errors.New("`ask` is more than 31 days: shorten it")
	}

	// In UTC every day has 24 hours, so a daily line may ask a day ahead.
	timesInUTC, utcErr := timetable.Parse(sched.Cron, "UTC")
	localTimes, localErr := timetable.Parse(sched.Cron, sched.Timezone)
	if utcErr != nil || localErr != nil {
		return nil //nolint:nilerr // The config reports those mistakes at their own keys.
	}

	// If the run needs a maintenance window, at least one of the schedule's times has to lie in one. Opens is 0 within a window.
	rules := p.GatePolicy(r)
	canStart := !rules.Windowed(r)
	at := timesInUTC.Next(time.Now())
	for i := 0; i < timesCompared && !at.IsZero(); i++ {
		next := timesInUTC.Next(at)
		if gap := next.Sub(at); gap < sched.Ask && !next.IsZero() {
			return fmt.Errorf("`ask` is longer than the time between two runs, which is %s: shorten it", prose.Duration(gap))
		}
		canStart = canStart || rules.Cluster.Opens(localTimes.Next(at)) == 0
		at = next
	}

	if !canStart {
		return fmt.Errorf("with `ask`, a run starts only at its time, which is outside the windows of @%s: change `cron`", sched.Cluster)
	}
	return nil
}
