package worker

import (
	"cmp"
	"context"
	"errors"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
)

// This file waits for the sites that hosts have lost outside their turns. A proxy loses its site whenever its upstream has a turn.

// lastChangedHost returns the other host that was changed last, which may have broken a site of the host h, as a list of one name.
// The list is empty if no other host was changed since the services of h were compared.
func (ro *rolling) lastChangedHost(h checkedHost) (last []string) {
	latest := ro.comparisonOf(h.index).Ended
	for i := range ro.run.Steps {
		s := &ro.run.Steps[i]
		part := s.Step.Turn
		mayCostSites := part.Disturbs() || part.Phase == turn.Healthy
		ranOnOtherHost := part.Node != h.name && s.Sent
		if mayCostSites && ranOnOtherHost && !s.Ended.Before(latest) {
			latest = s.Ended
			last = []string{part.Node}
		}
	}
	return last
}

// lostMoreThanSites returns those of some hosts on which more than websites have stopped working, for example a service.
func lostMoreThanSites(hosts []checkedHost) (selected []checkedHost) {
	for _, h := range hosts {
		if !baseline.OnlySites(h.lost) {
			selected = append(selected, h)
		}
	}
	return selected
}

// siteWait is a host whose sites have yet to answer again.
type siteWait struct {
	checkedHost
	watch *baseline.Watch
}

// awaitSites waits for websites that stopped answering on hosts which aren't being changed, such as a proxy whose upstream restarts.
// It fails each host whose sites don't return. hasWaited is true if it waited, so that the caller's observations are outdated.
// It does nothing while any of the hosts has lost more than sites, because that may be the cause.
func (ro *rolling) awaitSites(ctx context.Context, failed []checkedHost) (hasWaited bool, err error) {
	// A site that comes and goes gets only one wait after each turn, so that the roll comes to an end.
	var due []checkedHost
	for _, h := range failed {
		hadItsWait := ro.sitesAwaited[h.name] && baseline.OnlySites(h.lost)
		if !hadItsWait {
			due = append(due, h)
		}
	}
	if len(due) == 0 || len(lostMoreThanSites(due)) > 0 {
		return false, nil
	}

	for len(ro.atWork) > 0 {
		ro.awaitTurn()
	}

	waits := ro.newSiteWaits(due)
	if len(waits) == 0 {
		return true, nil
	}

	clear(ro.checkedAt) // After the wait, all hosts need a new health check.
	err = ro.followSites(ctx, waits)
	clearErr := ro.w.remark(ctx, ro.run, "") // The remark is removed after an error too.
	if err := cmp.Or(err, clearErr); err != nil {
		return true, err
	}
	return true, ro.awaitProbations(ctx)
}

// newSiteWaits prepares the wait for websites that stopped answering on some hosts, and notes that those hosts have had their wait.
// The services behind a site may be restarted only if the change of another host may have broken it.
func (ro *rolling) newSiteWaits(hosts []checkedHost) (waits []*siteWait) {
	for _, h := range hosts {
		ro.sitesAwaited[h.name] = true
		h.beside = ro.lastChangedHost(h)
		followsOtherTurn := len(h.beside) > 0
		if followsOtherTurn && ro.halted.Load() { // A turn that failed explains the loss.
			continue
		}

		soFar := baseline.Check{Lost: h.lost, Beside: h.beside}
		watch := ro.watchBetweenTurns(h.index, h.baseline).OfSites(h.baseline.Sites, soFar)
		watch.MayRestart = watch.MayRestart && followsOtherTurn
		waits = append(waits, &siteWait{h, watch})
	}
	return waits
}

// followSites inspects hosts whose websites stopped answering, until each site is back or has failed, or the run is cancelled.
// Meanwhile a remark on the run tells people what it waits for.
func (ro *rolling) followSites(ctx context.Context, waits []*siteWait) (err error) {
	first := waits[0]
	if err := ro.w.remark(ctx, ro.run, "waiting until "+baseline.Called(first.lost[0].Name)+" works again on "+first.name); err != nil {
		return err
	}

	for len(waits) > 0 && ro.run.Cancel == nil {
		if waits, err = ro.inspectSites(ctx, waits); err != nil {
			return err
		}
	}

	for _, h := range waits { // People often cancel because of such a loss, so the loss is recorded.
		if err := ro.failOutsideTurns(ctx, h.checkedHost); err != nil {
			return err
		}
	}
	return nil
}

// inspectSites inspects once each host whose websites stopped answering, and sleeps until the next inspection is due. It may restart the
// services behind those sites. It fails the hosts whose sites didn't return in time, and returns the waits that go on.
func (ro *rolling) inspectSites(ctx context.Context, waits []*siteWait) (remaining []*siteWait, err error) {
	waiting, stop := ro.driver.CancelOnDecision(ctx, ro.w.Ledger, *ro.run)
	defer stop()

	var probes []model.Step
	for _, h := range waits {
		probes = append(probes, roll.InspectProbe(h.name, baseline.GlanceCommand(h.watch.Subjects()...)))
	}

	seen := ro.runOnEach(waiting, probes)
	if waiting.Err() != nil {
		return waits, cmp.Or(ctx.Err(), ro.w.refresh(ctx, ro.run))
	}

	var pause time.Duration
	for _, h := range waits { // The hosts are independent, so an error with one host doesn't end the loop.
		next := h.watch.See(roll.ObservationOf(seen[h.name], h.name), time.Now())
		if baseline.OnlySites(h.watch.Check.Lost) { // A host that doesn't answer keeps the losses that it had.
			h.lost = h.watch.Check.Lost
		}

		isRestarted, restartErr := ro.restartBetweenTurns(ctx, h, next)
		err = errors.Join(err, restartErr)

		switch {
		case isRestarted: // The probation watches these sites, and the next check finds any other lost ones.
			delete(ro.sitesAwaited, h.name)
		case next.Wait > 0:
			remaining = append(remaining, h)
			pause = next.Wait
		case len(h.watch.Check.Lost) > 0:
			err = errors.Join(err, ro.failOutsideTurns(ctx, h.checkedHost))
		}
	}

	sleep(waiting, pause)
	return remaining, cmp.Or(err, ctx.Err(), ro.recordRollHeartbeat(ctx), ro.w.refresh(ctx, ro.run))
}

// restartBetweenTurns restarts the services behind the websites that stopped answering on a host which isn't being changed.
// It does so only if next, the result of the last inspection, names such sites. It reports whether it restarted anything.
func (ro *rolling) restartBetweenTurns(ctx context.Context, h *siteWait, next baseline.Next) (isRestarted bool, err error) {
	if len(next.LostSites) == 0 || ro.halted.Load() {
		return false, nil
	}

	const inProgress = 0 // No turn is running on the host, so no service is still starting because of one.
	observation := ro.w.inspectBehindSites(ctx, ro.run, h.name)
	due := h.watch.RestartsFor(next, h.name, observation, inProgress)

	goesOn, err := ro.mayStartTurns(ctx)
	if err != nil {
		return false, err
	}
	if !goesOn || len(due) == 0 {
		return false, nil
	}

	if err := ro.recordRevivals(ctx, due); err != nil {
		return false, err
	}

	// Later inspections show whether the restart helped.
	ro.w.runOnHost(ctx, ro.run, h.name, baseline.RenewCommand(baseline.Revived(due)...))
	return true, nil
}
