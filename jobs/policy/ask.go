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

// This file has the requests of schedules with `ask`.

// RequestFor returns the run of a schedule for one of its times, without an ID. With `ask`, that is a request with --at, which
// needs approval whatever its effect.
func (p Rules) RequestFor(s config.Schedule, slot time.Time) (runs.Run, error) {
	r, err := ScheduledRun(p.Config, p.Commands, s)
	r.Slot = slot.UTC()
	if s.Ask > 0 && err == nil {
		r.At = r.Slot
		r.Request = withTime(r.Request, model.FlagAt, slot)
		r.Text = r.Request.Command()
		r.Quorum = p.ApprovalFor(r).Quorum
	}
	return r, err
}

// StillAsks reports whether the config's schedule would make a request that it has made earlier.
func (p Rules) StillAsks(r runs.Run) bool {
	i := p.ScheduleOf(r)
	if i < 0 {
		return false
	}

	s := p.Config.Schedules[i]
	times, err := timetable.Parse(s.Cron, s.Timezone)
	if err != nil {
		return false
	}

	now, err := p.RequestFor(s, times.Next(r.Slot.Add(-time.Second)))
	return err == nil && now.Text == asRequested(r)
}

// timesCompared is how many times of a cron line are compared with `ask`. They cover a year of a daily line.
const timesCompared = 400

// AskProblem says why a schedule can't ask for approval of its run.
func (p Rules) AskProblem(s config.Schedule, r runs.Run) error {
	switch {
	case s.Ask == 0:
		return nil
	case !p.Config.HasSlack():
		return errors.New("`ask` needs Slack, where people approve: connect Slack, or remove `ask`")
	case ReadOnly(r):
		return fmt.Errorf("%q changes nothing, so nobody has to approve it: remove `ask`", s.Command)
	case s.Ask > maxAhead:
		return errors.New("`ask` is more than 31 days: shorten it")
	}

	// In UTC every day has 24 hours, so a daily line may ask a day ahead.
	plain, err := timetable.Parse(s.Cron, "UTC")
	local, unknownZone := timetable.Parse(s.Cron, s.Timezone)
	if err != nil || unknownZone != nil {
		return nil //nolint:nilerr // The config reports those mistakes at their own keys.
	}

	rules := p.GatePolicy(r)
	canStart := !rules.Windowed(r)
	for i, at := 0, plain.Next(time.Now()); i < timesCompared && !at.IsZero(); i++ {
		next := plain.Next(at)
		if gap := next.Sub(at); gap < s.Ask && !next.IsZero() {
			return fmt.Errorf("`ask` is longer than the time between two runs, which is %s: shorten it", prose.Duration(gap))
		}
		canStart = canStart || rules.Cluster.Opens(local.Next(at)) == 0
		at = next
	}

	if !canStart {
		return fmt.Errorf("with `ask`, a run starts only at its time, which is outside the windows of @%s: change `cron`", s.Cluster)
	}
	return nil
}
