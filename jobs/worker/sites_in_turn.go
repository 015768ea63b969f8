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

// This file contains what a turn does about its host's sites, beyond the comparison.

// noteOtherTurns tells the watch of a host which other hosts are being changed, because a website that stopped answering may depend on
// them. A host that only pauses after its change doesn't count.
func (l *lane) noteOtherTurns(watch *baseline.Watch, host string) {
	var others []string
	anyIsChanging := false
	for name, phase := range l.turnsAtWork.Range {
		if name != host && phase != turn.Pause {
			others = append(others, fmt.Sprint(name))
			anyIsChanging = anyIsChanging || phase == turn.Work
		}
	}

	slices.Sort(others)
	watch.SeeOthers(others, anyIsChanging, time.Now())
}

// inspectBehindSites inspects a host to find out which services are behind its sites, and whether those may be restarted.
func (w *Worker) inspectBehindSites(ctx context.Context, r *runs.Run, host string) baseline.Observation {
	allSites := baseline.AllSites(r.Cluster.Roll.Ignore, nil)
	return roll.ObservationIn(w.runOnHost(ctx, r, host, baseline.PrecheckCommand(allSites...)))
}

// restartInTurn restarts the services behind websites that don't answer after their host's change, if next names such sites.
// It first records the restarts in the step comparison. So after a crash of alsbot, they are neither repeated nor left unwatched.
func (w *Worker) restartInTurn(ctx, waiting context.Context, l *lane, comparison *runs.StepRecord, watch *baseline.Watch,
	next baseline.Next) error {
	if len(next.LostSites) == 0 {
		return nil
	}

	host := comparison.Step.Node
	observation := w.inspectBehindSites(waiting, &l.run, host)
	baselineStep := l.run.Steps[indexOfPhase(l.run.Steps, turn.Baseline)]
	due := watch.RestartsFor(next, host, observation, time.Since(baselineStep.Started))
	if len(due) == 0 || waiting.Err() != nil {
		return nil
	}

	comparison.Services.Revivals = slices.Concat(comparison.Services.Revivals, due)
	if err := w.putStep(ctx, l.run.ID, *comparison); err != nil {
		return err
	}

	watch.NoteRestarts(due, time.Now())
	// The next observation shows what came of the order.
	w.runOnHost(waiting, &l.run, host, baseline.RenewCommand(baseline.Revived(due)...))
	return nil
}

// hasJustReturned reports whether step i has put a changed host back in service without any failure, so that at most a pause is left.
func (l *lane) hasJustReturned(i int) bool {
	steps := l.run.Steps
	last := len(steps) - 1
	if steps[last].Step.Turn.Phase == turn.Pause {
		last--
	}

	// Exit is nil unless the step ran to its end.
	if i != last || steps[i].Exit == nil {
		return false
	}
	return l.lost == nil && !slices.ContainsFunc(steps, runs.StepRecord.HasFailed)
}

// hasHiddenSitesPending reports whether some of a host's websites still have to be checked after its change. Those sites don't answer
// while the host is drained, so they can be checked only after the undrain. After a failed step, they aren't checked.
func hasHiddenSitesPending(steps []runs.StepRecord) bool {
	before := checkOfPhase(steps, turn.Baseline).Baseline
	if before == nil || len(before.Hidden()) == 0 {
		return false
	}

	areBack := checkOfPhase(steps, turn.Compare).HiddenAreBack
	return !areBack && !slices.ContainsFunc(steps, runs.StepRecord.HasFailed)
}

// compareHiddenSites waits, after a host's undrain, for the websites that couldn't be checked while the host was drained. If a site
// doesn't come back, it fails the step that compared the host's services.
// lastStep is the host's step that has just ended. After a crash of alsbot, the wait begins again.
func (ro *rolling) compareHiddenSites(ctx context.Context, l *lane, lastStep *runs.StepRecord) error {
	if !hasHiddenSitesPending(l.run.Steps) {
		return nil
	}

	before := checkOfPhase(l.run.Steps, turn.Baseline).Baseline
	comparison := &l.run.Steps[indexOfPhase(l.run.Steps, turn.Compare)]
	host := comparison.Step.Node
	expected := before.Without(comparison.Services.Reported)
	watch := l.watchOf(comparison, expected).OfSites(expected.Hidden(), baseline.Check{})

	// A revival is a restart of the service behind a site. Those that lasted come first in the list. The watch continues only the others.
	var lasted []baseline.Revival
	for _, revival := range comparison.Services.Revivals {
		if revival.Lasted {
			lasted = append(lasted, revival)
		}
	}
	watch.RestartedBefore = append(watch.RestartedBefore, baseline.Revived(lasted)...)
	watch.Check.Revivals = comparison.Services.Revivals[len(lasted):]

	waiting, stop := l.driver.CancelOnDecision(ctx, ro.w.Ledger, l.run)
	defer stop()

	for {
		result := ro.w.runOnHost(ctx, &l.run, host, baseline.GlanceCommand(watch.Subjects()...))
		next := watch.See(roll.ObservationIn(result), time.Now())
		l.noteOtherTurns(watch, host)
		if err := ro.w.restartInTurn(ctx, waiting, l, comparison, watch, next); err != nil {
			return err
		}

		if next.Wait == 0 || !sleep(waiting, next.Wait) {
			break
		}
		if err := ro.w.recordHeartbeat(ctx, l.run.ID, lastStep); err != nil {
			return err
		}
	}

	if waiting.Err() == nil {
		comparison.Services.HiddenAreBack = len(watch.Check.Lost) == 0
		comparison.Services.Revivals = slices.Concat(lasted, watch.Check.Revivals)
		if err := ro.w.putStep(ctx, l.run.ID, *comparison); err != nil {
			return err
		}
	}

	lost := watch.Check.Lost
	if len(lost) == 0 {
		return ctx.Err()
	}

	// If the wait was interrupted, a loss counts only after a cancel, and only if the site answers with an error.
	if decision := context.Cause(waiting); decision != nil {
		lossCounts := errors.Is(decision, driver.ErrCancelled) && lost[0].IsError()
		if !lossCounts {
			return ctx.Err()
		}
	}

	ro.halted.Store(true)
	return ro.w.failComparison(ctx, &l.run, comparison, checkedHost{name: host, lost: lost, beside: watch.Check.Beside})
}
