package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model/turn"
	"alsbot/internal/planning/roll"
	"alsbot/jobs/internal/driver"
	"alsbot/runs"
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

// hasJustReturned reports whether step i of a turn has put its host back in service, so that at most the pause is left.
func (l *lane) hasJustReturned(i int) bool {
	steps := l.run.Steps
	last := len(steps) - 1
	if steps[last].Step.Turn.Phase == turn.Pause {
		last--
	}
	return i == last && steps[i].Exit != nil && l.lost == nil && !slices.ContainsFunc(steps, runs.StepRecord.Bad)
}

// compareHiddenSites waits for the sites that the drain has hidden from the comparison, and fails that comparison if one is lost.
// last is the step before. After a cancel, only an error counts. After a crash of alsbot, the check between turns asks these sites.
func (ro *rolling) compareHiddenSites(ctx context.Context, l *lane, last *runs.StepRecord) error {
	before := checkIn(l.run.Steps, turn.Baseline).Baseline
	if before == nil || len(before.Hidden()) == 0 {
		return nil
	}
	compared := &l.run.Steps[inPhase(l.run.Steps, turn.Compare)]
	host := compared.Step.Node
	watch := baseline.WatchHidden(before.Without(compared.Services.Reported), roll.RulesOf(l.run.Cluster), compared.Step.Patience)
	waiting, stop := l.driver.CancelOnDecision(ctx, ro.w.Ledger, l.run)
	defer stop()
	for {
		next := watch.See(roll.LookIn(ro.w.ask(ctx, &l.run, host, baseline.GlanceCommand(watch.Subjects()...))), time.Now())
		l.showOthersTo(watch, host)
		if next.Wait == 0 || !sleep(waiting, next.Wait) {
			break
		}
		if err := ro.w.stillWatching(ctx, l.run.ID, last); err != nil {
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
