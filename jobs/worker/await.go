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

// This file has the steps that wait: for a healthy node, or for a command to end as expected.

// watchEvery is how often a step that waits records that alsbot is still there.
const watchEvery = time.Minute

// blocker says, as a clause, why a run can't go on yet; "" if it can. waits is true if the obstacle may soon go away.
type blocker func() (why string, waits bool, err error)

// await calls look until the obstacle is gone or final, or the patience is over, and returns the last obstacle. It also returns when
// ctx ends, so the caller must check ctx before it believes the answer.
func await(ctx context.Context, patience time.Duration, look blocker) (string, error) {
	for until := time.Now().Add(patience); ; {
		why, waits, err := look()
		if err != nil || why == "" || !waits || time.Now().After(until) {
			return why, err
		}
		if !sleep(ctx, verifyPause) {
			return why, nil
		}
	}
}

// stillWatching records from time to time that alsbot is attending to a step, so that the next start can tell an absence from a
// long wait.
func (w *Worker) stillWatching(ctx context.Context, run string, s *runs.StepRecord) error {
	if time.Since(s.Started) < watchEvery || time.Since(s.Watched) < watchEvery {
		return nil
	}
	s.Watched = time.Now().UTC().Round(0)
	return w.putStep(ctx, run, *s)
}

// resume prepares the steps of a change that an earlier attempt has left. It marks as late a step that has long been unattended, if
// no record on its node will show that. It also repeats the check of the other nodes if nothing has followed that check yet.
func resume(r *runs.Run) {
	for i := range r.Steps {
		s := &r.Steps[i]
		checkedOthers := s.Step.Turn.Phase == turn.Others && s.Exit != nil
		if checkedOthers && !r.Steps[i+1].Sent && r.Steps[i+1].Ended.IsZero() {
			s.Watched = s.Ended
			s.Ended = time.Time{}
			s.Exit = nil
		}

		underWay := s.Sent && s.Ended.IsZero()
		needsAlsbot := s.Step.Patience != 0 || s.Step.Turn.Node != "" && s.Step.Repeatable // The step waits, or is a read in a roll.
		if !underWay || !needsAlsbot {
			continue
		}

		attended := cmp.Or(s.Watched, s.Started)
		if s.Step.Turn.Phase == turn.Pause {
			attended = s.Started.Add(s.Step.Patience)
		}
		if i == queue.OwnReboot(*r) { // alsbot is away for as long as its own host may take to return.
			attended = attended.Add(s.Step.Patience)
		}

		s.Late = s.Late || time.Since(attended) > gate.StartBy
	}
}

// begin records that a step which alsbot carries out itself has begun, and shows it.
func (w *Worker) begin(ctx context.Context, r *runs.Run, i int) error {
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
	return w.attend(ctx, d, r, i, func(waiting context.Context) (string, error) {
		return await(waiting, r.Steps[i].Step.Patience, func() (string, bool, error) { return w.checkHealth(ctx, waiting, r, i) })
	})
}

// attend records the beginning and the end of a step that alsbot carries out itself. work returns why the step fails, or "". Its
// context ends when a person cancels or ends the run.
func (w *Worker) attend(ctx context.Context, d *driver.Driver, r *runs.Run, i int, work func(context.Context) (string, error)) error {
	if err := w.begin(ctx, r, i); err != nil {
		return err
	}

	waiting, stop := d.CancelOnDecision(ctx, w.Ledger, *r)
	defer stop()

	why, err := work(waiting)
	switch decision := context.Cause(waiting); {
	case err != nil, ctx.Err() != nil, errors.Is(decision, driver.ErrEnded):
		return cmp.Or(err, decision)
	case decision != nil:
		return w.endStep(ctx, r, i, executor.Exit{}, decision)
	case why != "":
		return w.endStep(ctx, r, i, executor.Exit{}, errors.New(why))
	}

	return w.endStep(ctx, r, i, executor.Exit{State: executor.Finished}, nil)
}

// checkHealth is the obstacle of a step that waits for a healthy node.
func (w *Worker) checkHealth(ctx, probing context.Context, r *runs.Run, i int) (why string, waits bool, err error) {
	s := &r.Steps[i]
	s.Cause = ""
	if err := w.stillWatching(ctx, r.ID, s); err != nil {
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

// probeHealth runs some probes, among them those of a checklist, and then the checklist's follow-ups.
func (w *Worker) probeHealth(ctx context.Context, c model.Cluster, list roll.Checklist, probes []model.Step) (model.Results, error) {
	seen, err := w.Prober.Probe(ctx, c, probes)
	if err != nil {
		return seen, err
	}
	more, err := w.Prober.Probe(ctx, c, list.FollowUps(seen))
	return append(seen, more...), err
}

// readPatiently is readUntil for a step that may have patience. Such a step runs again until it ends as expected.
func (w *Worker) readPatiently(ctx, reading context.Context, recorder *stepRecorder, cancelled bool) (exit executor.Exit, trouble error) {
	if recorder.rec.Step.Patience == 0 || cancelled {
		return w.readUntil(ctx, reading, recorder, cancelled)
	}

	_, err := await(reading, recorder.rec.Step.Patience, func() (string, bool, error) {
		exit, trouble = w.readUntil(ctx, reading, recorder, false)
		if trouble == nil && w.unmet(ctx, *recorder.rec, exit) == nil {
			return "", false, nil
		}
		if recorder.onlyReads {
			return "not yet", true, nil
		}
		return "not yet", true, w.stillWatching(ctx, recorder.run, recorder.rec)
	})
	if why := context.Cause(reading); errors.Is(why, driver.ErrCancelled) || errors.Is(why, driver.ErrEnded) {
		recorder.setCut(why)
	}

	return exit, cmp.Or(err, trouble)
}

// unmet returns an error if a command that has ended doesn't meet the Expect of its step.
func (w *Worker) unmet(ctx context.Context, s runs.StepRecord, exit executor.Exit) (err error) {
	res := s.Step.Result()
	res.Exit = exit.Status
	res.Cut = s.Size > reach.MaxResultSize
	if res.Output, err = w.Outputs.Tail(ctx, s, reach.MaxResultSize); err != nil {
		return err
	}
	if why := roll.Unmet(s.Step, res); why != "" {
		return errors.New(why)
	}
	return nil
}
