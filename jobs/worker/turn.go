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

// startTurn begins the turn of one of the fleet's hosts, or goes on with it.
func (ro *rolling) startTurn(ctx context.Context, host int) {
	h := &ro.fleet.Hosts[host]
	h.Stage = roll.AtWork
	l := ro.newLane(ro.turns[host].first, ro.turns[host].end)
	plan := *l.run.Plan
	plan.Health = ro.checklist.Of(h.Name)
	l.run.Plan = &plan
	l.run.Cluster.Suspects.Restarts = ro.failedRestartsFor(h.Name)
	l.passedTrials = ro.passedTrials
	l.revived = ro.revivalsOn(h.Name)
	l.turnsAtWork = &ro.turnsAtWork
	name := h.Name
	ro.turnsAtWork.Store(name, turn.Others)
	ro.start(l, func() error {
		defer ro.turnsAtWork.Delete(name)
		return ro.runTurn(ctx, l)
	})
}

// runTurn runs the steps of a turn in their order.
func (ro *rolling) runTurn(ctx context.Context, l *lane) (err error) {
	for i := range l.run.Steps {
		s := l.run.Steps[i]
		l.turnsAtWork.Store(s.Step.Turn.Node, s.Step.Turn.Phase)
		switch {
		case s.Step.Turn.Phase == turn.Others: // The roll has made this check before it started the lane.
			err = ro.w.putStep(ctx, l.run.ID, s)
		case comparesAfterFailure(&l.run, l.run.Steps, i):
			err = ro.runServiceStep(ctx, l, i, serviceStep.compare)
		case l.lost != nil || !isLeft(s, l.run.Skips(i)):
		case s.Step.Turn.Phase == turn.Pause:
			err = ro.pause(ctx, l, i)
		case s.Step.Turn.Phase == turn.Baseline:
			err = ro.runServiceStep(ctx, l, i, serviceStep.takeBaseline)
		case s.Step.Turn.Phase == turn.Compare:
			err = ro.runServiceStep(ctx, l, i, serviceStep.compare)
		case isDelegated(&l.run, s):
			err = ro.runDelegated(ctx, l, i)
		default:
			err = ro.runStep(ctx, l, i)
		}

		if err == nil && l.hasJustReturned(i) {
			err = ro.compareHiddenSites(ctx, l, &l.run.Steps[i])
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// pause keeps a turn's place in the budget taken for a while. It ends early if no turn is going to follow.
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

	select {
	case <-waiting.Done():
	case <-ro.noTurnFollows:
	case <-time.After(min(s.Step.Patience, time.Until(s.Started.Add(s.Step.Patience)))):
	}

	switch cause := context.Cause(waiting); {
	case errors.Is(cause, driver.ErrCancelled):
		return ro.w.endStep(ctx, &l.run, i, executor.Exit{}, cause)
	case cause != nil:
		return cause
	}

	return ro.w.endStep(ctx, &l.run, i, executor.Exit{State: executor.Finished}, nil)
}

// delegateLocks lets each host that drains and undrains others run one such step at a time. The key is that host. A channel is
// full while a step has the lock.
type delegateLocks map[string]chan struct{}

// isDelegated reports whether a step of a turn runs on another host than the turn's own.
func isDelegated(r *runs.Run, s runs.StepRecord) bool {
	drains := s.Step.Turn.Phase == turn.Drain || s.Step.Turn.Phase == turn.Undrain
	return drains && s.Step.Node != r.Cluster.StepNode(s.Step.Turn.Node)
}

// delegateLocksOf returns the locks of a run. A step that an earlier attempt has sent may still be running, so it has its lock already.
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

// runDelegated runs step i of a lane once no other turn has a step on the same host.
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

// awaitLock waits for a delegate's lock. It gives up if the run is cancelled. The step before i records from time to time that alsbot
// is still there, so that a long queue isn't taken for an absence.
func (ro *rolling) awaitLock(ctx context.Context, l *lane, i int, lock chan<- struct{}) (locked bool, err error) {
	waiting, stop := l.driver.CancelOnDecision(ctx, ro.w.Ledger, l.run)
	defer stop()

	for err == nil {
		before := &l.run.Steps[i-1]
		select {
		case lock <- struct{}{}:
			return true, nil
		case <-waiting.Done():
			return false, cmp.Or(ctx.Err(), ro.w.refresh(ctx, &l.run))
		case <-time.After(watchEvery):
			// After a real absence, the record stays as it is, and the gate sees the gap.
			if time.Since(before.Watched) < gate.StartBy || time.Since(before.Ended) < gate.StartBy {
				before.Watched = time.Now().UTC().Round(0)
				err = ro.w.putStep(ctx, l.run.ID, *before)
			}
		}
	}

	return false, err
}
