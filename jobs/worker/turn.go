package worker

import (
	"cmp"
	"context"
	"errors"
	"time"

	"alsbot/executor"
	"alsbot/internal/gate"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
)

// This file runs the turn of one node, in its lane.

// startTurn begins or continues the change of the host at an index (its turn). The turn runs in a new goroutine, with a copy of the run
// that contains only the host's steps (a lane).
func (ro *rolling) startTurn(ctx context.Context, index int) {
	h := &ro.fleet.Hosts[index]
	h.Stage = roll.AtWork
	name := h.Name

	l := ro.newLane(ro.turns[index].first, ro.turns[index].end)
	plan := *l.run.Plan // The lane gets its own copy of the plan, with only its host's health checks.
	plan.Health = ro.checklist.Of(name)
	l.run.Plan = &plan
	l.run.Cluster.Suspects.Restarts = ro.failedRestartsFor(name)
	l.passedTrials = ro.passedTrials
	l.revived = ro.revivalsOn(name)
	l.turnsAtWork = &ro.turnsAtWork

	ro.turnsAtWork.Store(name, turn.Others)
	ro.start(l, func() error {
		defer ro.turnsAtWork.Delete(name)
		return ro.runTurn(ctx, l)
	})
}

// runTurn runs the steps that change one host, in their order. Once the host is back in service, it checks the websites that couldn't
// answer while the host was drained.
func (ro *rolling) runTurn(ctx context.Context, l *lane) error {
	for i := range l.run.Steps {
		if err := ro.runTurnStep(ctx, l, i); err != nil {
			return err
		}

		if l.hasJustReturned(i) {
			if err := ro.compareHiddenSites(ctx, l, &l.run.Steps[i]); err != nil {
				return err
			}
		}
	}

	return nil
}

// runTurnStep runs step i of one host's change, in the manner that its phase needs. It does nothing for a step that has ended or is
// skipped. Baseline records what runs on the host before the change, and Compare checks that the same runs afterwards.
func (ro *rolling) runTurnStep(ctx context.Context, l *lane, i int) error {
	s := l.run.Steps[i]
	phase := s.Step.Turn.Phase
	l.turnsAtWork.Store(s.Step.Turn.Node, phase)

	switch {
	case phase == turn.Others: // The other hosts' health was checked before this host began, so the step is only stored.
		return ro.w.putStep(ctx, l.run.ID, s)
	case comparesAfterFailure(&l.run, l.run.Steps, i):
		return ro.runServiceStep(ctx, l, i, serviceStep.compare)
	case l.lost != nil || !isLeft(s, l.run.Skips(i)):
		return nil
	case phase == turn.Pause:
		return ro.pause(ctx, l, i)
	case phase == turn.Baseline:
		return ro.runServiceStep(ctx, l, i, serviceStep.takeBaseline)
	case phase == turn.Compare:
		return ro.runServiceStep(ctx, l, i, serviceStep.compare)
	case isDelegated(&l.run, s):
		return ro.runDelegated(ctx, l, i)
	}
	return ro.runStep(ctx, l, i)
}

// pause carries out step i, the pause after a host's change. The host still counts against the limit of unavailable hosts meanwhile,
// which delays the next host. The pause ends early if no host is going to follow.
func (ro *rolling) pause(ctx context.Context, l *lane, i int) error {
	begins, err := ro.w.maySend(ctx, &l.run, i)
	if !begins || err != nil {
		ro.halted.Store(true)
		return err
	}

	if err := ro.w.beginStep(ctx, &l.run, i); err != nil {
		return err
	}

	s := l.run.Steps[i]
	waiting, stop := l.driver.CancelOnDecision(ctx, ro.w.Ledger, l.run)
	defer stop()

	remaining := min(s.Step.Patience, time.Until(s.Started.Add(s.Step.Patience)))
	select {
	case <-waiting.Done():
	case <-ro.noTurnFollows:
	case <-time.After(remaining):
	}

	switch decision := context.Cause(waiting); {
	case errors.Is(decision, driver.ErrCancelled):
		return ro.w.endStep(ctx, &l.run, i, executor.Exit{}, decision)
	case decision != nil:
		return decision
	}

	return ro.w.endStep(ctx, &l.run, i, executor.Exit{State: executor.Finished}, nil)
}

// delegateLocks contains a lock for each delegate. A delegate is a host that drains and undrains other hosts, and it runs one such step
// at a time. A channel is full while a step holds the lock.
type delegateLocks map[string]chan struct{}

// isDelegated reports whether a step drains or undrains a turn's host from another host.
func isDelegated(r *runs.Run, s runs.StepRecord) bool {
	drains := s.Step.Turn.Phase == turn.Drain || s.Step.Turn.Phase == turn.Undrain
	return drains && s.Step.Node != r.Cluster.StepNode(s.Step.Turn.Node)
}

// delegateLocksOf returns a lock for each host that drains and undrains other hosts in a run, such as a load balancer. A full channel is
// locked. A step that an earlier attempt sent may still be running, so it holds its lock already.
func delegateLocksOf(r *runs.Run) delegateLocks {
	locks := delegateLocks{}
	for _, s := range r.Steps {
		if !isDelegated(r, s) {
			continue
		}

		if locks[s.Step.Node] == nil {
			locks[s.Step.Node] = make(chan struct{}, 1)
		}
		if s.InFlight() && len(locks[s.Step.Node]) == 0 {
			locks[s.Step.Node] <- struct{}{}
		}
	}

	return locks
}

// runDelegated runs step i, which drains or undrains a host from another host, such as a load balancer. That host runs one at a time.
func (ro *rolling) runDelegated(ctx context.Context, l *lane, i int) error {
	lock := ro.delegates[l.run.Steps[i].Step.Node]
	// A step that was sent before alsbot restarted holds the lock already.
	if !l.run.Steps[i].InFlight() {
		if locked, err := ro.awaitLock(ctx, l, i, lock); !locked {
			return err
		}
	}

	defer func() {
		select {
		case <-lock:
		default: // Several steps were in flight on this host, and one of them has freed the lock.
		}
	}()

	if err := ro.w.refresh(ctx, &l.run); err != nil {
		return err
	}
	return ro.runStep(ctx, l, i)
}

// awaitLock waits until the host that runs step i, such as a load balancer, has finished the step of another host. It gives up if the run
// is cancelled. It records a heartbeat in the previous step, so that a long wait doesn't look as if alsbot had been down.
func (ro *rolling) awaitLock(ctx context.Context, l *lane, i int, lock chan<- struct{}) (locked bool, err error) {
	waiting, stop := l.driver.CancelOnDecision(ctx, ro.w.Ledger, l.run)
	defer stop()

	previous := &l.run.Steps[i-1]
	for {
		select {
		case lock <- struct{}{}:
			return true, nil
		case <-waiting.Done():
			return false, cmp.Or(ctx.Err(), ro.w.refresh(ctx, &l.run))
		case <-time.After(watchEvery):
		}

		// After a real absence, the record stays as it is, so that the next step is refused as too late.
		wasPresent := time.Since(previous.Watched) < gate.StartBy || time.Since(previous.Ended) < gate.StartBy
		if !wasPresent {
			continue
		}

		previous.Watched = time.Now().UTC().Round(0)
		if err := ro.w.putStep(ctx, l.run.ID, *previous); err != nil {
			return false, err
		}
	}
}
