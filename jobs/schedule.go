package jobs

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/go-co-op/gocron/v2"
	"golang.org/x/sync/errgroup"

	"alsbot/als"
	"alsbot/config"
	"alsbot/runs"
	"alsbot/store"
)

const (
	onTime    = time.Minute // a younger slot is not late
	mostSlots = 500         // rows on the ledger for one gap
	dueAtOnce = 1000        // schedules that are settled at the same time, and so share a commit
)

// scheduler runs the config's schedules and keeps the ledger of their slots.
type scheduler struct{ parts }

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
}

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
	for _, t := range timers {
		_, err := sched.NewJob(gocron.CronJob("", false), gocron.NewTask(func() { sc.due(ctx, t) }), gocron.WithCronImplementation(t.at))
		if err != nil {
			return fmt.Errorf("scheduling %s: %w", t.names[0].Name, err)
		}
		sc.due(ctx, t)
	}
	sched.Start()
	// Timers run on the monotonic clock. When the wall clock jumps, this
	// look finds what has become due.
	tick := time.NewTicker(onTime / 2)
	defer tick.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-tick.C:
			for _, t := range timers {
				sc.due(ctx, t)
			}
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

// due settles what has become due for the schedules of a timer.
func (sc *scheduler) due(ctx context.Context, t *timer) {
	now := time.Now()
	ids := make([]string, len(t.names))
	var g errgroup.Group
	g.SetLimit(dueAtOnce)
	for i, s := range t.names {
		g.Go(func() (err error) {
			ids[i], err = sc.settleSlots(ctx, s, t, now)
			if err = ignoreIfDone(ctx, err); err != nil {
				sc.log.Error("keeping a schedule", "schedule", s.Name, "error", err)
			}
			return err
		})
	}
	t.checks.done(now, g.Wait())
	for _, id := range ids {
		if id != "" {
			sc.kick(id)
		}
	}
}

// settleSlots puts every slot up to now on the ledger, each once, and creates
// the run of the newest if it is due. It returns the run's ID.
func (sc *scheduler) settleSlots(ctx context.Context, s config.Schedule, t *timer, now time.Time) (id string, err error) {
	var known runs.Schedule
	if err := sc.st.View(ctx, func(tx store.Tx) (err error) { known, _, err = runs.Schedules.Get(tx, s.Name); return err }); err != nil {
		return "", err
	}
	from := known.Last
	if from.After(now) { // the clock was ahead, or is behind
		from = t.checks.lastGood()
	}
	times, more := between(ctx, t.at, from, now) // years of seconds take a while: not in a transaction
	if len(times) == 0 || ctx.Err() != nil {
		return "", ctx.Err()
	}
	err = sc.st.Update(ctx, func(tx store.Tx) error {
		id = ""
		st, ok, err := runs.Schedules.Get(tx, s.Name)
		if err != nil || !ok || !st.Last.Equal(known.Last) {
			return err // somebody else has settled them
		}
		if newest := times[len(times)-1]; now.Sub(newest) > onTime && now.Sub(newest) <= s.CatchUp && st.Paused == nil && st.Run != "" {
			// The last run may have ended while alsbot was down, which only its node knows.
			if state, _, err := runs.ActiveState(tx, st.Run); err != nil || state == runs.Running {
				return err
			}
		}
		id, err = sc.settle(tx, s, st, t, now, times, more)
		return err
	})
	return id, err
}

// settle writes the rows of some slots, of which only the newest may run, and
// returns the run's ID. more counts the slots before them.
func (sc *scheduler) settle(tx store.Tx, s config.Schedule, st runs.Schedule, t *timer, now time.Time, times []time.Time,
	more int) (id string, err error) {
	newest, older := times[len(times)-1], times[:len(times)-1]
	why := t.checks.why
	if now.Sub(times[0]) > onTime {
		if restored, err := runs.RestoredSince(tx, st.Last); err != nil {
			return "", err
		} else if restored {
			why = func(time.Time, time.Time) string {
				return "alsbot's store was restored since, so it may have run all the same"
			}
			if r, err := scheduled(sc.all, s); err != nil || r.Effect != als.Read {
				s.CatchUp = 0 // the nodes know its commands
			}
		}
	}
	last, err := sc.slot(tx, s, st, newest, now, why)
	if err != nil {
		return "", err
	}
	for i, at := range older {
		row := runs.Slot{At: at.UTC(), Outcome: runs.SlotMissed, Why: why(at, now)}
		if last.Outcome == runs.SlotSkipped {
			row.Outcome, row.Why = last.Outcome, last.Why
		}
		if i == 0 {
			row.More = more
		}
		if err := runs.PutSlot(tx, s.Name, row); err != nil {
			return "", err
		}
	}
	if last.Outcome != runs.SlotSkipped {
		st.Missed += len(older) + more
	}
	if last.Outcome == runs.SlotMissed {
		st.Missed++
	}
	st.Last = newest.UTC()
	if last.Run != "" {
		st.Run = last.Run
	}
	return last.Run, errors.Join(
		sc.complain(tx, s, t.at.loc, last, st.Paused != nil, len(times)+more),
		runs.PutSlot(tx, s.Name, last), runs.Schedules.Put(tx, s.Name, st))
}

// between lists the slots after last and up to now: the newest mostSlots, and
// how many there were before those. It stops when ctx ends.
func between(ctx context.Context, at slots, last, now time.Time) (times []time.Time, more int) {
	for t := at.Next(last); !t.IsZero() && !t.After(now) && ctx.Err() == nil; t = at.Next(t) {
		times = append(times, t)
		if len(times) > mostSlots {
			times, more = times[1:], more+1
		}
	}
	return times, more
}

// slot decides what becomes of a slot that has come.
func (sc *scheduler) slot(tx store.Tx, s config.Schedule, st runs.Schedule, at, now time.Time,
	why func(slot, now time.Time) string) (runs.Slot, error) {
	row := runs.Slot{At: at.UTC()}
	r, err := scheduled(sc.all, s)
	if err != nil {
		return row, err
	}
	frozen, err := sc.frozen(tx, r)
	switch late := now.Sub(at); {
	case err != nil, frozen != "" && !r.Request.Dry:
		row.Outcome, row.Why, row.Frozen = runs.SlotSkipped, frozen, true
		return row, err
	case st.Paused != nil:
		row.Outcome, row.Why = runs.SlotSkipped, "paused by "+st.Paused.By.Name()
		return row, nil
	case late > onTime && late > s.CatchUp:
		row.Outcome, row.Why = runs.SlotMissed, why(at, now)
		return row, nil
	}
	if st.Run != "" {
		if state, busy, err := runs.ActiveState(tx, st.Run); err != nil {
			return row, err
		} else if busy {
			row.Outcome, row.Why = runs.SlotSkipped,
				fmt.Sprintf("its last run, %s, was still %s", st.Run, strings.ReplaceAll(string(state), "_", " "))
			return row, nil
		}
	}
	if r.ID, err = runs.SlotID(tx, s.Name, at); err != nil {
		return row, err
	}
	r.Slot, r.Asked = row.At, now.UTC().Round(0)
	if st.Failing != "" {
		r.Series, r.Nth = st.Failing, st.Failures+1
	}
	row.Outcome, row.Run = runs.SlotRan, r.ID
	if _, ok, err := runs.Get(tx, r.ID); ok || err != nil {
		return row, err
	}
	err = runs.Create(tx, &r)
	if s.Ping != "" {
		err = errors.Join(err, runs.Notify(tx, runs.Notification{Signal: runs.SignalStart, Run: r.ID, Cluster: s.Cluster,
			Text: "Started: " + r.Text + ", run " + r.ID}, runs.PingOf(s.Name)))
	}
	return row, err
}
