package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
)

// This file has what a turn does about its host's sites, beyond the comparison.

// showOthersTo tells the watch of a lane's host which other turns are at work. A turn that only pauses doesn't count.
func (l *lane) showOthersTo(watch *baseline.Watch, host string) {
	var others []string
	isChanging := false
	for name, phase := range l.turnsAtWork.Range {
		if name != host && phase != turn.Pause {
			others = append(others, fmt.Sprint(name))
			isChanging = isChanging || phase == turn.Work
		}
	}
	slices.Sort(others)
	watch.SeeOthers(others, isChanging, time.Now())
}

// inspectBehindSites takes the look that shows which services are behind a host's sites, and whether those may be restarted.
func (w *Worker) inspectBehindSites(ctx context.Context, r *runs.Run, host string) baseline.Observation {
	return roll.ObservationIn(w.runOnHost(ctx, r, host, baseline.PrecheckCommand(baseline.AllSites(r.Cluster.Roll.Ignore, nil)...)))
}

// restartInTurn restarts the services behind the lost sites, if a lane's watch asks for that. They are on record with the comparison
// first, so that no crash of alsbot leads to a second order, or skips the probation.
func (w *Worker) restartInTurn(ctx, waiting context.Context, l *lane, compare *runs.StepRecord, watch *baseline.Watch,
	next baseline.Next) error {
	if len(next.LostSites) == 0 {
		return nil
	}

	host := compare.Step.Node
	look := w.inspectBehindSites(waiting, &l.run, host)
	due := watch.RestartsFor(next, host, look, time.Since(l.run.Steps[indexOfPhase(l.run.Steps, turn.Baseline)].Started))
	if len(due) == 0 || waiting.Err() != nil {
		return nil
	}

	compare.Services.Revivals = slices.Concat(compare.Services.Revivals, due)
	if err := w.putStep(ctx, l.run.ID, *compare); err != nil {
		return err
	}

	watch.NoteRestarts(due, time.Now())
	w.runOnHost(waiting, &l.run, host, baseline.RenewCommand(baseline.Revived(due)...)) // The next look shows what came of it.
	return nil
}

// hasJustReturned reports whether step i of a turn has put its host back in service, so that at most the pause is left.
func (l *lane) hasJustReturned(i int) bool {
	steps := l.run.Steps
	last := len(steps) - 1
	if steps[last].Step.Turn.Phase == turn.Pause {
		last--
	}
	return i == last && steps[i].Exit != nil && l.lost == nil && !slices.ContainsFunc(steps, runs.StepRecord.Bad)
}

// hasHiddenSitesPending reports whether a turn that hasn't failed has sites which only a look after its undrain can compare, and lacks that look.
func hasHiddenSitesPending(steps []runs.StepRecord) bool {
	before := checkOfPhase(steps, turn.Baseline).Baseline
	return before != nil && len(before.Hidden()) > 0 && !checkOfPhase(steps, turn.Compare).HiddenAreBack &&
		!slices.ContainsFunc(steps, runs.StepRecord.Bad)
}

// compareHiddenSites waits for the sites that the drain has hidden from the comparison, and fails that comparison if one is lost.
// last is the step before. After a cancel, only an error counts. After a crash of alsbot, the wait begins anew.
func (ro *rolling) compareHiddenSites(ctx context.Context, l *lane, last *runs.StepRecord) error {
	if !hasHiddenSitesPending(l.run.Steps) {
		return nil
	}

	before := checkOfPhase(l.run.Steps, turn.Baseline).Baseline
	compared := &l.run.Steps[indexOfPhase(l.run.Steps, turn.Compare)]
	host := compared.Step.Node
	due := before.Without(compared.Services.Reported)
	watch := l.watchOf(compared, due).OfSites(due.Hidden(), baseline.Check{})
	lasted := slices.DeleteFunc(slices.Clone(compared.Services.Revivals), func(r baseline.Revival) bool { return !r.Lasted })
	watch.RestartedBefore = append(watch.RestartedBefore, baseline.Revived(lasted)...)
	watch.Check.Revivals = compared.Services.Revivals[len(lasted):]
	waiting, stop := l.driver.CancelOnDecision(ctx, ro.w.Ledger, l.run)
	defer stop()

	for {
		next := watch.See(roll.ObservationIn(ro.w.runOnHost(ctx, &l.run, host, baseline.GlanceCommand(watch.Subjects()...))), time.Now())
		l.showOthersTo(watch, host)
		if err := ro.w.restartInTurn(ctx, waiting, l, compared, watch, next); err != nil {
			return err
		}

		if next.Wait == 0 || !sleep(waiting, next.Wait) {
			break
		}
		if err := ro.w.recordHeartbeat(ctx, l.run.ID, last); err != nil {
			return err
		}
	}

	if waiting.Err() == nil {
		compared.Services.HiddenAreBack = len(watch.Check.Lost) == 0
		compared.Services.Revivals = slices.Concat(lasted, watch.Check.Revivals)
		if err := ro.w.putStep(ctx, l.run.ID, *compared); err != nil {
			return err
		}
	}

	lost := watch.Check.Lost
	if decision := context.Cause(waiting); len(lost) == 0 || decision != nil && (!errors.Is(decision, driver.ErrCancelled) || !lost[0].IsError()) {
		return ctx.Err()
	}

	ro.halted.Store(true)
	return ro.w.failComparison(ctx, &l.run, compared, checkedHost{name: host, lost: lost, beside: watch.Check.Beside})
}
