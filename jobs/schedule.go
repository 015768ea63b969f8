package jobs

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/go-co-op/gocron/v2"

	"alsbot/als"
	"alsbot/config"
	"alsbot/runs"
	"alsbot/store"
)

const (
	onTime    = time.Minute // a younger slot is not late
	mostSlots = 500         // rows on the ledger for one gap
)

// scheduler starts the runs of the config's schedules, and records what became of each slot.
type scheduler struct {
	cfg    *config.Config
	st     store.Store
	log    *slog.Logger
	all    als.Catalogue
	queues *queues
	kick   func(run string) // wakes the driver of a run
	// caughtUp is closed once the slots that passed while alsbot was down are recorded.
	caughtUp chan struct{}
}

// CheckCommands returns what only the catalogue can tell of a config: names of
// procedures that are taken, and schedules whose command can't be scheduled.
func CheckCommands(cfg *config.Config) []config.Problem {
	all, bad := Commands(cfg)
	for i, s := range cfg.Schedules {
		r, err := scheduled(all, s)
		if op, _ := all.Find(r.Request.Operation); err == nil && op.Scratch && !isScratch(cfg, s.Cluster) {
			err = fmt.Errorf("%q wipes the cluster, and %s isn't a scratch cluster: set `scratch: true` for it, or remove the schedule",
				s.Command, s.Cluster)
		}
		if err != nil {
			bad = append(bad, config.Problem{Path: fmt.Sprintf("schedules[%d].command", i), Text: err.Error()})
		}
	}
	return bad
}

// scheduled parses a schedule's command and refuses one that needs a person.
func scheduled(catalogue als.Catalogue, s config.Schedule) (runs.Run, error) {
	req, err := als.Parse(s.Command, catalogue)
	if err != nil {
		return runs.Run{}, err
	}
	op, _ := catalogue.Find(req.Operation)
	switch {
	case op.Builtin && !req.Dry:
		return runs.Run{}, fmt.Errorf("%q answers a person, so it can't be scheduled", s.Command)
	case op.Private && !req.Dry:
		return runs.Run{}, fmt.Errorf("%q sends its file to the requester, so it can't be scheduled: "+
			"remove the schedule and request it in Slack", s.Command)
	case len(req.Plain().Flags) < len(req.Flags):
		return runs.Run{}, fmt.Errorf("a schedule starts by its cron line, without approval: write %q", als.Command(req.Plain()))
	case req.Cluster != "" && req.Cluster != s.Cluster:
		return runs.Run{}, fmt.Errorf("%q names @%s, but the schedule's cluster is %s: leave @%s out", s.Command, req.Cluster,
			s.Cluster, req.Cluster)
	}
	req.Cluster = s.Cluster
	effect := op.Effect(req)
	if effect == als.Destroy && !op.Scratch && !req.Dry {
		return runs.Run{}, fmt.Errorf("%q can destroy data, so it can't be scheduled: remove the schedule and request it in Slack", s.Command)
	}
	return runs.Run{
		Text: als.Command(req), Request: req, Effect: effect, State: runs.Planned,
		By: runs.Principal{Source: runs.FromSchedule, ID: s.Name}, Origin: runs.Origin{Channel: s.Channel},
	}, nil
}

// NextTimes returns the next times of a schedule in its zone, as people read them.
func NextTimes(s config.Schedule, now time.Time, n int) (times []string) {
	at, err := parseSlots(s.Cron, s.Timezone)
	for t := at.Next(now); err == nil && len(times) < n && !t.IsZero(); t = at.Next(t) {
		times = append(times, strings.TrimSuffix(t.Format("Mon 2006-01-02 15:04:05"), ":00"))
	}
	return times
}

// timer is one cron line in one zone, and the schedules that share it.
type timer struct {
	at     slots
	names  []config.Schedule
	checks *slotChecks
	// The last check has found nothing to settle, and the next slot is at quietUntil.
	quietFrom, quietUntil time.Time
}

// quiet reports whether a check would find nothing again. That is no longer known once the clock has been set back.
func (t *timer) quiet(now time.Time) bool {
	return !now.Before(t.quietFrom) && now.Before(t.quietUntil)
}

// idle reports whether no slot has come since the timer's schedules were last settled.
func (t *timer) idle() bool { return t.at.Next(t.checks.lastGood()).After(time.Now()) }

// gocronLog is alsbot's log for gocron, whose news is news for nobody else.
type gocronLog struct{ *slog.Logger }

func (l gocronLog) Info(msg string, args ...any) { l.Debug(msg, args...) }

// run settles the slots that passed while alsbot was down, and then each slot
// when it comes, until ctx ends.
func (sc *scheduler) run(ctx context.Context) error {
	timers, err := sc.meetSchedules(ctx)
	if err != nil {
		return err
	}
	sched, err := gocron.NewScheduler(gocron.WithLogger(gocronLog{sc.log}))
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
		if _, err := sched.NewJob(gocron.CronJob("", false), ring, gocron.WithCronImplementation(t.at)); err != nil {
			return fmt.Errorf("scheduling %s: %w", t.names[0].Name, err)
		}
	}
	sc.due(ctx, timers)
	close(sc.caughtUp)
	sched.Start()
	// Timers run on the monotonic clock. When the wall clock jumps, this
	// look finds what has become due.
	tick := time.NewTicker(onTime / 2)
	defer tick.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-bell:
			sc.due(ctx, slices.DeleteFunc(slices.Clone(timers), (*timer).idle))
		case <-tick.C:
			sc.due(ctx, timers)
		}
	}
	if err := sched.Shutdown(); err != nil {
		sc.log.Warn("stopping the scheduler", "error", err)
	}
	return nil
}

// meetSchedules records the schedules that are new, have another cron line or
// have returned to the config: their slots count from now on. One with another
// command has not failed yet. Schedules with the same line and zone share a timer.
func (sc *scheduler) meetSchedules(ctx context.Context) ([]*timer, error) {
	now := time.Now().UTC().Round(0)
	if err := sc.st.Update(ctx, func(tx store.Tx) error {
		for _, s := range sc.cfg.Schedules {
			known, ok, err := runs.Schedules.Get(tx, s.Name)
			if err != nil {
				return err
			}
			before := known
			if known.Command != "" && known.Command != CommandOf(s) {
				known.Failing, known.Failures, known.Good, known.From = "", 0, time.Time{}, now
			}
			known.Command = CommandOf(s)
			if line := cronLineOf(s); !ok || known.Gone || known.Line != line {
				known.Name, known.Line, known.Since, known.Last, known.Gone = s.Name, line, now, now, false
			}
			if known == before {
				continue
			}
			if err := runs.Schedules.Put(tx, s.Name, known); err != nil {
				return err
			}
		}
		return sc.partSchedules(tx)
	}); err != nil {
		return nil, err
	}
	return sc.timers()
}

func cronLineOf(s config.Schedule) string { return s.Cron + " " + s.Timezone }

// timers returns a timer for each cron line and zone of the config.
func (sc *scheduler) timers() ([]*timer, error) {
	byLine := map[string]*timer{}
	var timers []*timer
	for _, s := range sc.cfg.Schedules {
		line := cronLineOf(s)
		if byLine[line] == nil {
			at, err := parseSlots(s.Cron, s.Timezone)
			if err != nil {
				return nil, err
			}
			byLine[line] = &timer{at: at, checks: newSlotChecks()}
			timers = append(timers, byLine[line])
		}
		byLine[line].names = append(byLine[line].names, s)
	}
	return timers, nil
}

// partSchedules notes which schedules the config has no longer.
func (sc *scheduler) partSchedules(tx store.Tx) error {
	present := map[string]bool{}
	for _, s := range sc.cfg.Schedules {
		present[s.Name] = true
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
