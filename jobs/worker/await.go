package worker

import (
	"cmp"
	"context"
	"errors"
	"time"

	"alsbot/executor"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
	"alsbot/jobs/queue"
	"alsbot/jobs/reach"
)

// This file contains the steps that wait: for a healthy node, or for a command to end as expected.

// watchEvery is how often a step that waits records that alsbot is still there.
const watchEvery = time.Minute

// A blockerCheck returns why a run can't go on yet, as a clause, or "" if the run can go on. waits is true if the blocker may soon
// go away.
type blockerCheck func() (why string, waits bool, err error)

// await repeats a check until it finds no obstacle, or one that waiting won't remove, or until patience has passed. It returns the last
// obstacle, or "". It also returns when ctx ends, so the caller must check ctx before it trusts the result.
func await(ctx context.Context, patience time.Duration, check blockerCheck) (string, error) {
	deadline := time.Now().Add(patience)
	for {
		why, waits, err := check()
		if err != nil {
			return why, err
		}

		isSettled := why == "" || !waits
		if isSettled || time.Now().After(deadline) {
			return why, nil
		}
		if !sleep(ctx, verifyPause) {
			return why, nil
		}
	}
}

// recordHeartbeat records, at most once in watchEvery, that alsbot is still watching a step. After a restart, alsbot can then
// distinguish its own absence from a long wait.
func (w *Worker) recordHeartbeat(ctx context.Context, run string, s *runs.StepRecord) error {
	if time.Since(s.Started) < watchEvery || time.Since(s.Watched) < watchEvery {
		return nil
	}
	s.Watched = time.Now().UTC().Round(0)
	return w.putStep(ctx, run, *s)
}

// prepareResumedSteps prepares the steps of a change that continues after an interruption, such as a restart of alsbot.
// It marks as late a step that alsbot didn't watch for a long time, if no record on the step's node will show that.
// It also resets the check that enough other nodes are healthy, so that it runs again, if no step has followed that check yet.
func prepareResumedSteps(r *runs.Run) {
	for i := range r.Steps {
		s := &r.Steps[i]
		checkedOthers := s.Step.Turn.Phase == turn.Others && s.Exit != nil
		if checkedOthers {
			next := &r.Steps[i+1]
			if !next.Sent && next.Ended.IsZero() {
				s.Watched = s.Ended
				s.Ended = time.Time{}
				s.Exit = nil
			}
		}

		inProgress := s.Sent && s.Ended.IsZero()
		waits := s.Step.Patience != 0
		isReadInRoll := s.Step.Turn.Node != "" && s.Step.Repeatable
		needsAlsbot := waits || isReadInRoll
		if !inProgress || !needsAlsbot {
			continue
		}

		watchedUntil := cmp.Or(s.Watched, s.Started)
		if s.Step.Turn.Phase == turn.Pause {
			watchedUntil = s.Started.Add(s.Step.Patience)
		}
		if i == queue.OwnReboot(*r) { // alsbot may be absent for as long as its own host may take to return.
			watchedUntil = watchedUntil.Add(s.Step.Patience)
		}

		s.Late = s.Late || time.Since(watchedUntil) > gate.StartBy
	}
}

// beginStep records the start of step i, which alsbot carries out itself, and signals the progress to those who follow the run.
func (w *Worker) beginStep(ctx context.Context, r *runs.Run, i int) error {
	s := &r.Steps[i]
	s.Sent = true
	s.Started = cmp.Or(s.Started, time.Now().UTC().Round(0))
	if err := w.putStep(ctx, r.ID, *s); err != nil {
		return err
	}
	w.Signal(r.ID)
	return nil
}

// awaitHealth carries out the step of a turn that waits until its node is healthy.
func (w *Worker) awaitHealth(ctx context.Context, d *driver.Driver, r *runs.Run, i int) error {
	return w.runOwnStep(ctx, d, r, i, func(waiting context.Context) (string, error) {
		check := func() (string, bool, error) { return w.checkHealth(ctx, waiting, r, i) }
		return await(waiting, r.Steps[i].Step.Patience, check)
	})
}

// runOwnStep runs work as step i, which alsbot carries out itself, and records the step's start and end. work returns why the step
// failed, or "". The context of work ends when a person cancels or ends the run.
func (w *Worker) runOwnStep(ctx context.Context, d *driver.Driver, r *runs.Run, i int, work func(context.Context) (string, error)) error {
	if err := w.beginStep(ctx, r, i); err != nil {
		return err
	}

	waiting, stop := d.CancelOnDecision(ctx, w.Ledger, *r)
	defer stop()

	why, err := work(waiting)
	if err != nil {
		return err
	}

	switch decision := context.Cause(waiting); {
	case ctx.Err() != nil, errors.Is(decision, driver.ErrEnded): // alsbot is stopping, or the run's end is already stored.
		return decision
	case decision != nil: // A person cancelled the run.
		return w.endStep(ctx, r, i, executor.Exit{}, decision)
	case why != "":
		return w.endStep(ctx, r, i, executor.Exit{}, errors.New(why))
	}

	return w.endStep(ctx, r, i, executor.Exit{State: executor.Finished}, nil)
}

// checkHealth checks once whether the node of step i is healthy. It returns why not, or "", and whether waiting may help.
// ctx is for the store, and probing is for the commands on the node, which a person may interrupt.
func (w *Worker) checkHealth(ctx, probing context.Context, r *runs.Run, i int) (why string, waits bool, err error) {
	s := &r.Steps[i]
	s.Cause = ""
	if err := w.recordHeartbeat(ctx, r.ID, s); err != nil {
		return "", false, err
	}

	checklist := roll.ChecklistOf(r.Cluster, r.Plan.Health)
	probes := checklist.Probes(s.Step.Turn.Node)
	if moved := w.movedNode(*r, probes); moved != "" {
		return "the config has changed: " + moved, false, nil
	}

	seen, err := w.probeHealth(probing, r.Cluster, checklist, probes)
	if err != nil {
		return "", false, err
	}

	if why = checklist.Unhealthy(seen, s.Step.Turn.Node); why != "" {
		s.Cause = cause.Unhealthy
	}
	return why, true, nil
}

// probeHealth runs probes that include those of a checklist, and then the follow-up probes that the checklist derives from the results.
func (w *Worker) probeHealth(ctx context.Context, c model.Cluster, list roll.Checklist, probes []model.Step) (model.Results, error) {
	seen, err := w.Prober.Probe(ctx, c, probes)
	if err != nil {
		return seen, err
	}
	followUps, err := w.Prober.Probe(ctx, c, list.FollowUps(seen))
	return append(seen, followUps...), err
}

// readPatiently runs a step that only reads, and stops it when the context reading ends. A step with a Patience is repeated until its
// result is as expected, or that time has passed. If the run is already cancelled, nothing is repeated.
func (w *Worker) readPatiently(ctx, reading context.Context, recorder *stepRecorder, cancelled bool) (exit executor.Exit, stepErr error) {
	if recorder.rec.Step.Patience == 0 || cancelled {
		return w.readUntil(ctx, reading, recorder, cancelled)
	}

	_, err := await(reading, recorder.rec.Step.Patience, func() (string, bool, error) {
		exit, stepErr = w.readUntil(ctx, reading, recorder, false)
		if stepErr == nil && w.checkExpectation(ctx, *recorder.rec, exit) == nil {
			// An empty reason ends the waiting. Below, true asks for another try.
			return "", false, nil
		}
		// A run that only reads records no heartbeat.
		if recorder.onlyReads {
			return "not yet", true, nil
		}
		return "not yet", true, w.recordHeartbeat(ctx, recorder.run, recorder.rec)
	})
	if decision := context.Cause(reading); errors.Is(decision, driver.ErrCancelled) || errors.Is(decision, driver.ErrEnded) {
		recorder.setCut(decision)
	}

	return exit, cmp.Or(err, stepErr)
}

// checkExpectation returns an error if a command that has ended doesn't meet the Expect of its step.
func (w *Worker) checkExpectation(ctx context.Context, s runs.StepRecord, exit executor.Exit) (err error) {
	result := s.Step.Result()
	result.Exit = exit.Status
	result.Cut = s.Size > reach.MaxResultSize
	if result.Output, err = w.Outputs.Tail(ctx, s, reach.MaxResultSize); err != nil {
		return err
	}

	if why := roll.Unmet(s.Step, result); why != "" {
		return errors.New(why)
	}
	return nil
}
