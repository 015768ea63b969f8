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

// startTurn begins or continues the turn of the fleet's host at an index, in a new lane.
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

// runTurn runs the steps of a turn in their order.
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

// runTurnStep runs step i of a turn in the manner that its phase needs. It does nothing for a step that has ended or is skipped.
func (ro *rolling) runTurnStep(ctx context.Context, l *lane, i int) error {
	s := l.run.Steps[i]
	phase := s.Step.Turn.Phase
	l.turnsAtWork.Store(s.Step.Turn.Node, phase)

	switch {
	case phase == turn.Others: // The roll made this check before it started the lane, so the step is only stored.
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

// pause carries out step i, the pause at the end of a turn. The turn keeps its place in the roll's budget meanwhile, which delays the
// next turn. The pause ends early if no turn is going to follow.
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

// delegateLocksOf returns the locks of a run. A step that an earlier attempt sent may still be running, so it holds its lock already.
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

// runDelegated runs step i of a lane once no other turn has a step running on the same delegate.
func (ro *rolling) runDelegated(ctx context.Context, l *lane, i int) error {
	lock := ro.delegates[l.run.Steps[i].Step.Node]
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

// awaitLock waits for the lock of the delegate that runs step i. It gives up if the run is cancelled. From time to time it records in
// the previous step that alsbot is still there, so that the gate doesn't take a long queue for an absence of alsbot.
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

		// After a real absence, the record stays as it is, and the gate sees the gap.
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
