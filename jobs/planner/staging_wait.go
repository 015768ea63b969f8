package planner

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
	"alsbot/jobs/promotion"
	"alsbot/store"
)

// This file waits for a broken staging. It reads only staging's health, which costs far less than a plan.

const (
	// recoveryPoll is how often a schedule that has yet to ask checks staging.
	recoveryPoll = 5 * time.Minute
	// startPatience is how long after its time a run waits for staging. The rest of gate.StartBy is for reading its own cluster.
	startPatience = gate.StartBy / 2
)

// AwaitStaging spends the pause before a schedule plans its request again, if the last plan has found trouble on staging. It returns
// as soon as some of that trouble has ended, or the driver is woken. The result is how long the driver still has to sleep.
func (p *Planner) AwaitStaging(ctx context.Context, d *driver.Driver, r runs.Run, t *model.Tested, pause time.Duration) time.Duration {
	if t == nil || len(t.Troubles) == 0 || !t.Suspended && !t.Silent {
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
		isBetter := p.hasImproved(probing, r, t)
		stop()
		if isBetter {
			return 0
		}
	}

	return time.Until(until)
}

// outwaitsFault lets a run that is due wait for a fault that suspends one of its versions. It reports whether staging has improved.
func (p *Planner) outwaitsFault(ctx context.Context, r runs.Run, t *model.Tested) bool {
	isSuspended := func(one model.Software) bool {
		for release := range t.Releases {
			if t.Trial(release, one).Suspended {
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
		if p.hasImproved(ctx, r, t) {
			return true
		}
	}

	return false
}

// hasImproved reads staging's health, and reports whether one of the troubles that a plan has found is over.
func (p *Planner) hasImproved(ctx context.Context, r runs.Run, t *model.Tested) bool {
	if _, err := p.CheckRoles(ctx, t.On); err != nil {
		return false
	}

	var left []string
	err := p.Store.View(ctx, func(tx store.Tx) error {
		_, benches, err := p.Promotions().Benches(tx, t.On, promotion.KindOf(r.Request))
		for _, b := range benches {
			left = append(left, b.Troubles()...)
		}
		return err
	})

	return err == nil && slices.ContainsFunc(t.Troubles, func(trouble string) bool { return !slices.Contains(left, trouble) })
}
