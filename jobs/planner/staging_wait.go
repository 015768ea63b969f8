package planner

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/records/versionage"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
	"alsbot/jobs/promotion"
	"alsbot/store"
)

// This file lets a run wait while staging (the cluster that --tested-on names) is broken. It reads only staging's health, which costs
// far less than a plan.

const (
	// recoveryPoll is how often staging is checked for a schedule that hasn't requested its approval yet.
	recoveryPoll = 5 * time.Minute
	// startPatience is how long after its time a run waits for staging. The rest of gate.StartBy is for reading its own cluster.
	startPatience = gate.StartBy / 2
)

// AwaitStaging shortens the pause before a schedule plans its request again, if the last plan left out versions because of trouble on
// staging. Staging is the cluster that tests updates first. It returns as soon as some of that trouble has ended, or the driver is woken.
// The result is how long the driver still has to sleep.
func (p *Planner) AwaitStaging(ctx context.Context, d *driver.Driver, r runs.Run, tested *model.Tested, pause time.Duration) time.Duration {
	if tested == nil || len(tested.Troubles) == 0 {
		return pause
	}
	if !tested.Suspended && !tested.Silent { // No version waits for a repair, and every node answered.
		return pause
	}

	until := time.Now().Round(0).Add(pause)
	for time.Until(until) > recoveryPoll {
		select {
		case <-ctx.Done():
			return 0
		case <-d.Wake:
			return 0
		case <-time.After(recoveryPoll):
		}

		probing, stop := d.CancelOnDecision(ctx, p.Ledger, r)
		isBetter := p.hasImproved(probing, r, tested)
		stop()
		if isBetter {
			return 0
		}
	}

	return time.Until(until)
}

// awaitRecovery lets a run that is due wait for the repair of staging, the cluster that tests updates first. It waits only if one of the
// run's versions would count as tested once staging works again (Suspended).
// It waits until startPatience after the run's time at most, and reports whether staging has improved.
func (p *Planner) awaitRecovery(ctx context.Context, r runs.Run, tested *model.Tested) bool {
	isSuspended := func(software model.Software) bool {
		for release := range tested.Releases {
			if tested.Trial(release, software).Suspended {
				return true
			}
		}
		return false
	}

	if !slices.ContainsFunc(ops.SoftwareOf(*r.Plan), isSuspended) {
		return false
	}

	for time.Since(gate.TimeOf(r)) < startPatience {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(time.Minute):
		}
		if p.hasImproved(ctx, r, tested) {
			return true
		}
	}

	return false
}

// hasImproved reads the health of the cluster that tests updates first, and reports whether a trouble that a plan found there is over.
func (p *Planner) hasImproved(ctx context.Context, r runs.Run, tested *model.Tested) bool {
	if _, err := p.CheckRoles(ctx, tested.On); err != nil {
		return false
	}

	// A bench is a machine on which versions are tested.
	var benches []versionage.Bench
	err := p.Store.View(ctx, func(tx store.Tx) (err error) {
		_, benches, err = p.Promotions().Benches(tx, tested.On, promotion.KindOf(r.Request))
		return err
	})
	if err != nil {
		return false
	}

	var remaining []string
	for _, b := range benches {
		remaining = append(remaining, b.Troubles()...)
	}

	isOver := func(trouble string) bool { return !slices.Contains(remaining, trouble) }
	return slices.ContainsFunc(tested.Troubles, isOver)
}
