package schedule

import (
	"context"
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

// dueSlots are the slots of one schedule that have come and aren't recorded yet.
type dueSlots struct {
	schedule config.Schedule
	timer    *timer
	last     time.Time   // every slot up to this time is recorded
	times    []time.Time // the newest slots, as timetable.Between limits them
	more     int         // the number of earlier slots
	err      error       // why the slots couldn't be read or settled
}

func (d *dueSlots) newest() time.Time { return d.times[len(d.times)-1] }

// settleDue handles the scheduled times, called slots, that have come for some timers. It records each once as run, skipped or missed,
// and creates the runs that are due. A timer is one cron line with the schedules that share it.
func (sc *Scheduler) settleDue(ctx context.Context, timers []*timer) {
	now := time.Now()
	var allDue []*dueSlots
	for _, t := range timers {
		if t.isQuiet(now) {
			continue
		}
		t.quietFrom = now.Round(0)
		for _, schedule := range t.schedules {
			if due := sc.findDue(ctx, schedule, t, now); len(due.times) > 0 || due.err != nil {
				allDue = append(allDue, due)
				t.quietFrom = time.Time{}
			}
		}
	}

	var g errgroup.Group
	g.SetLimit(dueAtOnce)
	for _, series := range sc.inOrder(allDue) {
		g.Go(func() error {
			for _, due := range series {
				due.err = sc.settleSlots(ctx, due, now)
			}
			return nil
		})
	}

	_ = g.Wait() // Each schedule has its own error.

	errByTimer := map[*timer]error{}
	for _, due := range allDue {
		if err := due.err; err != nil && ctx.Err() == nil {
			sc.Log.Error("keeping a schedule", "schedule", due.schedule.Key(), "error", err)
			errByTimer[due.timer] = err
		}
	}

	for _, t := range timers {
		t.checks.record(now, errByTimer[t])
	}
}

// findDue returns the times of a schedule that have come and aren't recorded yet. An error is in the result.
func (sc *Scheduler) findDue(ctx context.Context, schedule config.Schedule, t *timer, now time.Time) *dueSlots {
	due := &dueSlots{schedule: schedule, timer: t}
	due.err = sc.Store.View(ctx, func(tx store.Tx) error {
		state, _, err := runs.Schedules.Get(tx, schedule.Key())
		due.last = state.Last
		return err
	})
	if due.err != nil {
		return due
	}

	from := due.last
	if from.After(now) { // The clock was ahead, or is behind.
		from = t.checks.lastGood()
	}

	// Listing years of slots, one each second, takes a while, so this is not in the transaction.
	due.times, due.more = timetable.Between(ctx, t.times, from, now)
	return due
}

// inOrder divides the schedules that are due into lists that can be handled concurrently, each in its own order. A read-only command gets
// a list of its own. The changes of clusters that share machines form one list, in the order in which they have to run, because their runs
// join the queue as they are created.
func (sc *Scheduler) inOrder(allDue []*dueSlots) (series [][]*dueSlots) {
	machines := sc.Config.Machines()
	changesByCircle := map[string][]*dueSlots{}
	positions := map[*dueSlots]gate.Position{}
	for _, due := range allDue {
		if len(due.times) == 0 {
			continue
		}

		r, err := policy.ScheduledRun(sc.Config, sc.Commands, due.schedule)
		if err != nil || policy.ReadOnly(r) {
			series = append(series, []*dueSlots{due})
			continue
		}

		r.Slot = due.newest()
		// The key is the same for all clusters that shared machines link.
		circle := machines.Circle(due.schedule.Cluster)
		changesByCircle[circle] = append(changesByCircle[circle], due)
		positions[due] = sc.Queues.Position(r)
	}

	for _, changes := range changesByCircle {
		slices.SortFunc(changes, func(a, b *dueSlots) int { return gate.Compare(positions[a], positions[b]) })
		series = append(series, changes)
	}

	return series
}

// settleSlots records the scheduled times that have come for one schedule, and starts the run for the newest time, if it gets one.
func (sc *Scheduler) settleSlots(ctx context.Context, due *dueSlots, now time.Time) error {
	if ctx.Err() != nil { // The list of slots may be incomplete.
		return ctx.Err()
	}

	runID := ""
	err := sc.Store.Update(ctx, func(tx store.Tx) error {
		runID = ""
		state, ok, err := runs.Schedules.Get(tx, due.schedule.Key())
		if err != nil {
			return err
		}
		if !ok || !state.Last.Equal(due.last) { // Somebody else has recorded these times in the meantime.
			return nil
		}

		// The last run may have ended while alsbot was down, which only its node knows. So a catch-up waits while it counts as running.
		late := now.Sub(due.newest())
		isCatchUp := late > onTime && late <= due.schedule.CatchUp && state.Paused == nil
		if isCatchUp && state.Run != "" {
			if runState, _, err := runs.ActiveState(tx, state.Run); err != nil || runState == runs.Running {
				return err
			}
		}

		runID, err = sc.recordSlots(tx, due, state, now)
		return err
	})
	if err != nil {
		return err
	}

	if runID != "" {
		sc.Kick(runID)
	}
	return nil
}

// recordSlots writes a record for each time of a schedule that has come, and updates the schedule's state. There are several such times
// after alsbot was down. Only the newest may run, and the others count as missed or skipped. It returns the ID of that run, or "".
func (sc *Scheduler) recordSlots(tx store.Tx, due *dueSlots, state runs.Schedule, now time.Time) (runID string, err error) {
	schedule := due.schedule
	whyMissed := missExplainer(due.timer.checks.whyMissed)
	if isLate := now.Sub(due.times[0]) > onTime; isLate {
		if schedule.CatchUp, whyMissed, err = sc.termsWhenLate(tx, due, state); err != nil {
			return "", err
		}
	}

	newestRow, err := sc.decideSlot(tx, schedule, state, due.newest(), now, whyMissed)
	if err != nil {
		return "", err
	}

	older := due.times[:len(due.times)-1]
	for i, at := range older {
		row := runs.Slot{At: at.UTC(), Outcome: runs.SlotMissed, Why: whyMissed(at, now)}
		if newestRow.Outcome == runs.SlotSkipped {
			row.Outcome, row.Why = newestRow.Outcome, newestRow.Why
		}
		if i == 0 { // The oldest row also stands for the slots that aren't listed.
			row.More = due.more
		}
		if err := runs.PutSlot(tx, schedule.Key(), row); err != nil {
			return "", err
		}
	}

	olderCount := len(older) + due.more
	if newestRow.Outcome != runs.SlotSkipped {
		state.Missed += olderCount
	}
	if newestRow.Outcome == runs.SlotMissed {
		state.Missed++
	}
	state.Last = due.newest().UTC()
	if newestRow.Run != "" {
		state.Run = newestRow.Run
	}

	isPaused := state.Paused != nil
	if err := sc.reportMissed(tx, schedule, zones.Current(due.timer.times.Zone), newestRow, isPaused, olderCount); err != nil {
		return "", err
	}
	if err := runs.PutSlot(tx, schedule.Key(), newestRow); err != nil {
		return "", err
	}
	return newestRow.Run, runs.Schedules.Put(tx, schedule.Key(), state)
}

// termsWhenLate applies when alsbot notices a schedule's time late, as after an outage. catchUp is how late the newest time may still run.
// That is the schedule's own catch_up, unless the cause of the delay calls for another limit. whyMissed explains the missed times to
// people.
func (sc *Scheduler) termsWhenLate(tx store.Tx, due *dueSlots, state runs.Schedule) (catchUp time.Duration, whyMissed missExplainer,
	err error) {
	catchUp = due.schedule.CatchUp
	sharesNight, err := sc.hasApprovedRunAtSameTime(tx, due.schedule, due.newest())
	if err != nil {
		return 0, nil, err
	}
	if sharesNight {
		catchUp = max(catchUp, gate.StartBy)
	}

	rebootRun, rebootedAt, err := sc.Queues.RebootingSelf(tx)
	if err != nil {
		return 0, nil, err
	}
	if rebootRun != "" && due.newest().After(rebootedAt.Add(-onTime)) { // alsbot's own reboot costs no schedule its run.
		catchUp = max(catchUp, roll.RebootPatience+gate.StartBy)
	}

	isRestored, err := auditlog.RestoredSince(tx, state.Last)
	if err != nil {
		return 0, nil, err
	}
	if !isRestored {
		return catchUp, due.timer.checks.whyMissed, nil
	}

	if r, err := policy.ScheduledRun(sc.Config, sc.Commands, due.schedule); err != nil || r.Effect != model.Read {
		catchUp = 0 // Don't catch up on a change that may already have run.
	}
	whyMissed = func(time.Time, time.Time) string {
		return "alsbot's store was restored since, so it may have run all the same"
	}
	return catchUp, whyMissed, nil
}

// decideSlot decides whether a schedule runs at its scheduled time at, or whether that time is skipped or missed, and returns the record
// of it. A freeze, a pause or an unfinished earlier run skips the time. If the schedule runs, decideSlot creates the run.
func (sc *Scheduler) decideSlot(tx store.Tx, schedule config.Schedule, state runs.Schedule, at, now time.Time,
	whyMissed missExplainer) (runs.Slot, error) {
	row := runs.Slot{At: at.UTC(), Paused: state.Paused != nil}
	r, err := sc.Queues.Rules.RequestFor(schedule, at)
	if err != nil {
		return row, err
	}

	answer := gate.Answer{Verdict: gate.Start}
	if !policy.ReadOnly(r) {
		if answer, err = sc.Queues.AskGate(tx, r, gate.Request, gate.Found{}); err != nil {
			return row, err
		}
	}

	// A schedule that asks for approval never catches up.
	late := now.Sub(at)
	mayCatchUp := late <= schedule.CatchUp && schedule.Ask <= 0
	switch {
	case !answer.Starts():
		row.Outcome = runs.SlotSkipped
		row.Why = answer.Why
		row.Frozen = answer.Rule == gate.NotFrozen
		return row, nil
	case state.Paused != nil:
		row.Outcome, row.Why = runs.SlotSkipped, "paused by "+state.Paused.By.Name()
		return row, nil
	// The run was already created in advance, for approval.
	case state.AskedFor.Equal(at):
		return sc.slotOfRequest(tx, schedule, state, now, whyMissed)
	case late > onTime && !mayCatchUp:
		row.Outcome, row.Why = runs.SlotMissed, whyMissed(at, now)
		return row, nil
	}

	if state.Run != "" {
		runState, isOpen, err := runs.ActiveState(tx, state.Run)
		if err != nil {
			return row, err
		}
		if isOpen {
			row.Outcome = runs.SlotSkipped
			row.Why = fmt.Sprintf("its last run, %s, was still %s", state.Run, strings.ReplaceAll(string(runState), "_", " "))
			return row, nil
		}
	}

	// The schedule needs approval in advance, and no request was made.
	if schedule.Ask > 0 {
		row.Outcome, row.Why = runs.SlotMissed, "alsbot couldn't request approval in time"
		return row, nil
	}

	created, err := sc.create(tx, schedule, state, &r, now)
	if err != nil {
		return row, err
	}

	row.Outcome, row.Run = runs.SlotRan, r.ID
	if !created {
		return row, nil
	}
	return row, sc.pingStart(tx, schedule, r)
}

// create stores the run of a schedule, with an ID that is derived from the schedule and the scheduled time. created is false if that time
// already has a run.
func (sc *Scheduler) create(tx store.Tx, schedule config.Schedule, state runs.Schedule, r *runs.Run,
	now time.Time) (created bool, err error) {
	if r.ID, err = runs.SlotID(tx, schedule.Key(), r.Slot); err != nil {
		return false, err
	}

	r.Asked = now.UTC().Round(0)
	if state.Failing != "" { // The last runs failed, so this run reports in the thread of the first failure.
		r.Series = state.Failing
		r.Nth = state.Failures + 1
	}

	if _, exists, err := runs.Get(tx, r.ID); exists || err != nil {
		return false, err
	}
	return true, sc.Queues.Create(tx, r)
}
