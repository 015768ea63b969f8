package schedule

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/config/zones"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/jobs/policy"
	"alsbot/store"
)

// dueAtOnce is how many schedules are settled at the same time, and so share a commit.
const dueAtOnce = 1000

// dueSlots are the slots of one schedule that have come and are not on the ledger.
type dueSlots struct {
	schedule config.Schedule
	timer    *timer
	last     time.Time   // the ledger has every slot up to this time
	times    []time.Time // the newest slots, as timetable.Between limits them
	more     int         // the number of earlier slots
	err      error
}

func (d *dueSlots) newest() time.Time { return d.times[len(d.times)-1] }

// settleDue settles the slots of some timers up to now: it records each slot once, and creates the runs that are due.
func (sc *Scheduler) settleDue(ctx context.Context, timers []*timer) {
	now := time.Now()
	var all []*dueSlots
	for _, t := range timers {
		if t.quiet(now) {
			continue
		}
		t.quietFrom = now.Round(0)
		for _, s := range t.schedules {
			if d := sc.findDue(ctx, s, t, now); len(d.times) > 0 || d.err != nil {
				all = append(all, d)
				t.quietFrom = time.Time{}
			}
		}
	}

	var g errgroup.Group
	g.SetLimit(dueAtOnce)
	for _, series := range sc.inOrder(all) {
		g.Go(func() error {
			for _, d := range series {
				d.err = sc.settleSlots(ctx, d, now)
			}
			return nil
		})
	}

	_ = g.Wait() // Each schedule has its own error.
	failed := map[*timer]error{}
	for _, d := range all {
		if err := d.err; err != nil && ctx.Err() == nil {
			sc.Log.Error("keeping a schedule", "schedule", d.schedule.Key(), "error", err)
			failed[d.timer] = err
		}
	}

	for _, t := range timers {
		t.checks.done(now, failed[t])
	}
}

// findDue returns the slots of a schedule that are to be settled.
func (sc *Scheduler) findDue(ctx context.Context, s config.Schedule, t *timer, now time.Time) *dueSlots {
	d := &dueSlots{schedule: s, timer: t}
	d.err = sc.Store.View(ctx, func(tx store.Tx) error {
		known, _, err := runs.Schedules.Get(tx, s.Key())
		d.last = known.Last
		return err
	})

	from := d.last
	if from.After(now) { // The clock was ahead, or is behind.
		from = t.checks.lastGood()
	}
	if d.err == nil {
		d.times, d.more = timetable.Between(ctx, t.at, from, now) // Years of seconds take a while, so this is not in the transaction.
	}

	return d
}

// inOrder returns the schedules that have slots, in series that can be settled at the same time. The changes of clusters
// that shared machines link are one series in the gate's order, because their runs join the queue as they are created.
func (sc *Scheduler) inOrder(all []*dueSlots) (series [][]*dueSlots) {
	machines := sc.Config.Machines()
	changes := map[string][]*dueSlots{}
	positions := map[*dueSlots]gate.Position{}
	for _, d := range all {
		if len(d.times) == 0 {
			continue
		}

		r, err := policy.ScheduledRun(sc.Config, sc.Commands, d.schedule)
		if err != nil || policy.ReadOnly(r) {
			series = append(series, []*dueSlots{d})
			continue
		}

		r.Slot = d.newest()
		circle := machines.Circle(d.schedule.Cluster)
		changes[circle] = append(changes[circle], d)
		positions[d] = sc.Queues.Position(r)
	}

	for _, ofCluster := range changes {
		slices.SortFunc(ofCluster, func(a, b *dueSlots) int { return gate.Compare(positions[a], positions[b]) })
		series = append(series, ofCluster)
	}

	return series
}

// settleSlots records the due slots of a schedule, and starts the driver of the newest slot's run, if it has one.
func (sc *Scheduler) settleSlots(ctx context.Context, d *dueSlots, now time.Time) error {
	s := d.schedule
	id := ""
	if ctx.Err() != nil { // The list of slots may be incomplete.
		return ctx.Err()
	}

	err := sc.Store.Update(ctx, func(tx store.Tx) error {
		id = ""
		st, ok, err := runs.Schedules.Get(tx, s.Key())
		if err != nil || !ok || !st.Last.Equal(d.last) {
			return err // Somebody else has settled them.
		}

		if late := now.Sub(d.newest()); late > onTime && late <= s.CatchUp && st.Paused == nil && st.Run != "" {
			// The last run may have ended while alsbot was down, which only its node knows.
			if state, _, err := runs.ActiveState(tx, st.Run); err != nil || state == runs.Running {
				return err
			}
		}

		id, err = sc.settle(tx, s, st, d.timer, now, d.times, d.more)
		return err
	})
	if err == nil && id != "" {
		sc.Kick(id)
	}

	return err
}

// settle writes the rows of some slots, of which only the newest may run, and
// returns the run's ID. more counts the slots before them.
func (sc *Scheduler) settle(tx store.Tx, s config.Schedule, st runs.Schedule, t *timer, now time.Time, times []time.Time,
	more int) (id string, err error) {
	newest, older := times[len(times)-1], times[:len(times)-1]
	why := t.checks.why
	if now.Sub(times[0]) > onTime {
		if shared, err := sc.sharesNight(tx, s, newest); err != nil {
			return "", err
		} else if shared {
			s.CatchUp = max(s.CatchUp, gate.StartBy)
		}

		if id, since, err := sc.Queues.RebootingSelf(tx); err != nil {
			return "", err
		} else if id != "" && newest.After(since.Add(-onTime)) { // alsbot's own reboot costs no schedule its run.
			s.CatchUp = max(s.CatchUp, roll.RebootPatience+gate.StartBy)
		}

		if restored, err := auditlog.RestoredSince(tx, st.Last); err != nil {
			return "", err
		} else if restored {
			why = func(time.Time, time.Time) string {
				return "alsbot's store was restored since, so it may have run all the same"
			}
			if r, err := policy.ScheduledRun(sc.Config, sc.Commands, s); err != nil || r.Effect != model.Read {
				s.CatchUp = 0 // Don't catch up on a change that may already have run.
			}
		}
	}

	last, err := sc.decideSlot(tx, s, st, newest, now, why)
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
		if err := runs.PutSlot(tx, s.Key(), row); err != nil {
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
		sc.reportMissed(tx, s, zones.Current(t.at.Zone), last, st.Paused != nil, len(times)+more),
		runs.PutSlot(tx, s.Key(), last), runs.Schedules.Put(tx, s.Key(), st))
}

// decideSlot decides what becomes of a slot that has come.
func (sc *Scheduler) decideSlot(tx store.Tx, s config.Schedule, st runs.Schedule, at, now time.Time,
	why func(slot, now time.Time) string) (runs.Slot, error) {
	row := runs.Slot{At: at.UTC(), Paused: st.Paused != nil}
	r, err := sc.Queues.Rules.RequestFor(s, at)
	if err != nil {
		return row, err
	}

	ans := gate.Answer{Verdict: gate.Start}
	if !policy.ReadOnly(r) {
		ans, err = sc.Queues.AskGate(tx, r, gate.Request, gate.Found{})
	}

	switch late := now.Sub(at); {
	case !ans.Starts():
		row.Outcome = runs.SlotSkipped
		row.Why = ans.Why
		row.Frozen = ans.Rule == gate.NotFrozen
		return row, err
	case st.Paused != nil:
		row.Outcome, row.Why = runs.SlotSkipped, "paused by "+st.Paused.By.Name()
		return row, nil
	case st.AskedFor.Equal(at):
		return sc.slotOfRequest(tx, s, st, now, why)
	case late > onTime && (late > s.CatchUp || s.Ask > 0):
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

	if s.Ask > 0 {
		row.Outcome, row.Why = runs.SlotMissed, "alsbot couldn't request approval in time"
		return row, nil
	}

	created, err := sc.create(tx, s, st, &r, now)
	row.Outcome, row.Run = runs.SlotRan, r.ID
	if !created {
		return row, err
	}
	return row, errors.Join(err, sc.pingStart(tx, s, r))
}

// create gives a run the ID of its slot, and stores the run unless that slot has one.
func (sc *Scheduler) create(tx store.Tx, s config.Schedule, st runs.Schedule, r *runs.Run, now time.Time) (created bool, err error) {
	if r.ID, err = runs.SlotID(tx, s.Key(), r.Slot); err != nil {
		return false, err
	}

	r.Asked = now.UTC().Round(0)
	if st.Failing != "" { // The last runs have failed, so this run reports in the thread of the first failure.
		r.Series = st.Failing
		r.Nth = st.Failures + 1
	}

	if _, exists, err := runs.Get(tx, r.ID); exists || err != nil {
		return false, err
	}
	return true, sc.Queues.Create(tx, r)
}
