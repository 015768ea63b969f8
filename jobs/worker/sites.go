package worker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
)

// This file waits for the sites that hosts have lost outside their turns. A proxy loses its site whenever its upstream has a turn.

// lastAtWork returns the host whose turn was at work last, if that was after the comparison of the host h.
func (ro *rolling) lastAtWork(h checkedHost) (last []string) {
	latest := ro.comparisonOf(h.index).Ended
	for i := range ro.run.Steps {
		s := &ro.run.Steps[i]
		at := s.Step.Turn
		if (at.Disturbs() || at.Phase == turn.Healthy) && at.Node != h.name && s.Sent && !s.Ended.Before(latest) {
			latest, last = s.Ended, []string{at.Node}
		}
	}
	return last
}

// withoutLostSites returns those of some hosts that have lost more than sites.
func withoutLostSites(hosts []checkedHost) []checkedHost {
	return slices.DeleteFunc(slices.Clone(hosts), func(h checkedHost) bool { return baseline.OnlySites(h.lost) })
}

// siteWait is a host whose sites have yet to answer again.
type siteWait struct {
	checkedHost
	watch *baseline.Watch
}

// awaitSites waits until the sites that some hosts have lost are back, and fails each host whose sites aren't. It returns true if it has
// waited, so that the caller's looks are outdated. It leaves the sites alone while any of the hosts has lost more, which may be the cause.
func (ro *rolling) awaitSites(ctx context.Context, failed []checkedHost) (hasWaited bool, err error) {
	// A site that comes and goes gets one wait after each turn, so that the roll comes to an end.
	failed = slices.DeleteFunc(slices.Clone(failed), func(h checkedHost) bool { return ro.sitesAwaited[h.name] && baseline.OnlySites(h.lost) })
	if len(failed) == 0 || len(withoutLostSites(failed)) > 0 {
		return false, nil
	}

	for len(ro.atWork) > 0 {
		ro.awaitTurn()
	}

	var open []*siteWait
	for _, h := range failed {
		ro.sitesAwaited[h.name] = true
		if h.beside = ro.lastAtWork(h); len(h.beside) == 0 || !ro.halted.Load() { // A turn that has failed explains the loss.
			found := baseline.Check{Lost: h.lost, Beside: h.beside}
			watch := ro.watchBetweenTurns(h.index, h.baseline).OfSites(h.baseline.Sites, found)
			watch.MayRestart = watch.MayRestart && len(h.beside) > 0
			open = append(open, &siteWait{h, watch})
		}
	}

	if len(open) == 0 {
		return true, nil
	}

	clear(ro.checkedAt)
	err = ro.w.remark(ctx, ro.run, "waiting until "+baseline.Called(open[0].lost[0].Name)+" works again on "+open[0].name)
	for len(open) > 0 && err == nil && ro.run.Cancel == nil {
		open, err = ro.askSites(ctx, open)
	}

	for _, h := range open { // People often cancel because of such a loss, so it stays on record.
		if err == nil {
			err = ro.failOutsideTurns(ctx, h.checkedHost)
		}
	}

	if err = cmp.Or(err, ro.w.remark(ctx, ro.run, "")); err != nil {
		return true, err
	}
	return true, ro.awaitProbations(ctx)
}

// askSites takes one look for each wait, and sleeps until the next is due. It returns the waits that go on.
func (ro *rolling) askSites(ctx context.Context, open []*siteWait) (left []*siteWait, err error) {
	waiting, stop := ro.driver.CancelOnDecision(ctx, ro.w.Ledger, *ro.run)
	defer stop()

	var probes []model.Step
	for _, h := range open {
		probes = append(probes, roll.InspectProbe(h.name, baseline.GlanceCommand(h.watch.Subjects()...)))
	}

	seen := ro.askEach(waiting, probes)
	if waiting.Err() != nil {
		return open, cmp.Or(ctx.Err(), ro.w.refresh(ctx, ro.run))
	}

	var pause time.Duration
	for _, h := range open {
		next := h.watch.See(roll.ObservationOf(seen[h.name], h.name), time.Now())
		if baseline.OnlySites(h.watch.Check.Lost) { // A host that doesn't answer keeps the losses that it had.
			h.lost = h.watch.Check.Lost
		}

		isRestarted, unsent := ro.restartBetweenTurns(ctx, h, next)
		switch err = errors.Join(err, unsent); {
		case isRestarted: // The probation follows these sites, and the next check any others.
			delete(ro.sitesAwaited, h.name)
		case next.Wait > 0:
			left, pause = append(left, h), next.Wait
		case len(h.watch.Check.Lost) > 0:
			err = errors.Join(err, ro.failOutsideTurns(ctx, h.checkedHost))
		}
	}

	sleep(waiting, pause)
	return left, cmp.Or(err, ctx.Err(), ro.noteAttendance(ctx), ro.w.refresh(ctx, ro.run))
}

// restartBetweenTurns restarts the services behind a host's lost sites, if its watch asks for that. It reports whether it has.
func (ro *rolling) restartBetweenTurns(ctx context.Context, h *siteWait, next baseline.Next) (isRestarted bool, err error) {
	if len(next.LostSites) == 0 || ro.halted.Load() {
		return false, nil
	}

	due := h.watch.RestartsFor(next, h.name, ro.w.inspectBehindSites(ctx, ro.run, h.name), 0)
	if open, err := ro.isOpen(ctx); !open || err != nil || len(due) == 0 {
		return false, err
	}
	if err := ro.recordRevivals(ctx, due); err != nil {
		return false, err
	}

	ro.w.ask(ctx, ro.run, h.name, baseline.RenewCommand(baseline.Revived(due)...)) // The probation shows what came of it.
	return true, nil
}
