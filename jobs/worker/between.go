package worker

import (
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/executor"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/planning/probe"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
	"alsbot/jobs/starter"
	"alsbot/store"
)

// maySend reports whether step i is still needed, and whether the rules for running changes (the gate) allow sending it now.
// For example, a node may need no reboot. If the answer is no, maySend ends the step.
func (w *Worker) maySend(ctx context.Context, r *runs.Run, i int) (bool, error) {
	s := &r.Steps[i]
	if s.Sent && s.Step.Turn.Phase != turn.Others { // A check of the other nodes is repeated after a crash.
		return true, nil
	}
	if skipped, err := w.skipNeedlessReboot(ctx, r, i); skipped || err != nil {
		return false, err
	}
	if skipped, err := w.skipUnsafeOffload(ctx, r, i); skipped || err != nil {
		return false, err
	}

	answer := w.Rules.MaySendStep(*r, i)
	if !answer.Ends() {
		return true, nil
	}

	restored, err := w.restoredSince(ctx, r.Asked)
	if err != nil {
		return false, err
	}

	// After a restore of the store, the step may have run already, so the outcome is unknown. A clean-up step is only withheld.
	if restored && !s.Step.Always {
		if err := w.markLost(ctx, *r, lostStep{s.ID, executor.Exit{Why: storeRestored}}); err != nil {
			return false, err
		}
		return false, driver.ErrEnded
	}

	return false, w.withhold(ctx, r, i, notSent(answer))
}

// hasWork reports whether step i has anything to do. Only the step that restarts services after an update may not: if the node just
// answered that no service runs replaced files, hasWork ends that step without sending it.
func (w *Worker) hasWork(ctx context.Context, r *runs.Run, i int) (bool, error) {
	s := &r.Steps[i]
	if s.Sent || !osupdates.IsRestart(s.Step) {
		return true, nil
	}

	// The question whether the node needs a reboot is the step before, unless a needless reboot stands between them.
	question := i - 1
	if question >= 0 && r.Steps[question].Reboot.State == turn.Needless {
		question--
	}
	if question < 0 || !roll.IsRebootQuestion(r.Steps[question].Result()) {
		return true, nil
	}

	answers, err := w.results(ctx, runs.Run{Steps: r.Steps[question : question+1]})
	if err != nil {
		return true, err
	}
	if !slices.ContainsFunc(answers, apt.HasNothingToRestart) {
		return true, nil
	}

	s.Started = time.Now().UTC().Round(0)
	return false, w.endStep(ctx, r, i, executor.Exit{State: executor.Finished}, nil)
}

// withhold ends step i as failed without sending it.
func (w *Worker) withhold(ctx context.Context, r *runs.Run, i int, why error) error {
	r.Steps[i].Step.Tolerate = false // A withheld step stops the run, even if a failure of its command wouldn't.
	return w.endStep(ctx, r, i, executor.Exit{}, why)
}

// mayBegin reports whether step i is needed and allowed, and checks the cluster first if the plan requires that. If the step may not
// begin, only clean-up steps follow. r must be the whole run, and not the copy with one host's steps (a lane).
func (w *Worker) mayBegin(ctx context.Context, d *driver.Driver, op model.Operation, r *runs.Run, i int) (bool, error) {
	if r.Steps[i].Sent {
		return true, nil
	}
	if sends, err := w.maySend(ctx, r, i); !sends || err != nil {
		return false, err
	}

	if r.Plan.FollowsHooks(i) {
		replanned, err := w.afterHooks(ctx, d, *r)
		switch {
		case driver.WaitsForStore(err), errors.Is(err, store.ErrTooLong), ctx.Err() != nil: // The driver handles these errors.
			return false, err
		case err != nil:
			return false, w.withhold(ctx, r, i, err)
		}
		*r = replanned
	}

	// Some operations check the cluster between two steps that change something. Their Holds says why the run must not go on.
	if last := previousChange(*r, i); op.Holds != nil && last >= 0 {
		held, err := w.checkBetweenSteps(ctx, d, op, r, last)
		return !held, err
	}

	return true, nil
}

// notSent returns the error of a step that the gate didn't allow.
func notSent(answer gate.Answer) error { return errors.New("it wasn't sent, because " + answer.Why) }

// afterHooks checks again whether a run's main command may start, because the hooks before it may have taken hours. It keeps trying
// while a node doesn't answer. It returns the run with its present plan, or an error that says what changed.
func (w *Worker) afterHooks(ctx context.Context, d *driver.Driver, r runs.Run) (runs.Run, error) {
	for {
		answer, found, err := w.Recheck.Decide(ctx, d, r, gate.AfterHooks, gate.Found{})
		switch {
		case errors.Is(err, driver.ErrInterrupted):
			// This is no failure. If the run was cancelled, the start of the step notices that.
		case err != nil:
			return r, err
		case answer.Ends():
			return r, notSent(answer)
		case answer.Starts():
			err := w.Ledger.Amend(ctx, r.ID, func(stored *runs.Run) {
				if stored.State == r.State && stored.Digest == r.Digest {
					starter.AdoptPlan(stored, found.Reading)
				}
			})
			if err != nil {
				return r, err
			}
		default:
			d.Sleep(ctx, starter.PauseFor(answer, r))
		}

		current, _, err := w.Ledger.Load(ctx, r.ID)
		if err != nil {
			return current, err
		}

		isCancelledOrEnded := current.Cancel != nil || current.State.Final()
		if answer.For != gate.Contact || isCancelledOrEnded {
			return current, nil
		}
	}
}

// previousChange returns the index of the last step before step i that changes the cluster. It returns -1 if there is none, or if
// step i changes nothing. Clean-up steps (Always) and the steps of hooks don't count.
func previousChange(r runs.Run, i int) int {
	changes := func(s runs.StepRecord) bool { return !s.Step.Repeatable && !s.Step.Always && !s.Step.OfHook() }
	if !changes(r.Steps[i]) {
		return -1
	}

	for before := i - 1; before >= 0; before-- {
		if changes(r.Steps[before]) {
			return before
		}
	}
	return -1
}

// betweenProbeLimit is how long a probe between two steps may take. Roles are down at that time, perhaps those of the core, and
// then no answer comes.
const betweenProbeLimit = 30 * time.Second

// checkBetweenSteps waits after step i until an ALS cluster's roles are in a state in which the operation may make its next change.
// If the plan's patience ends first, it marks step i as failed, so that no further change follows, and returns true.
func (w *Worker) checkBetweenSteps(ctx context.Context, d *driver.Driver, op model.Operation, r *runs.Run, i int) (bool, error) {
	results, err := w.results(ctx, *r)
	if err != nil {
		return false, err
	}

	probing, stop := d.CancelOnDecision(ctx, w.Ledger, *r)
	defer stop()

	probes := tolerant(append(probe.RoleProbes(r.Cluster), r.Plan.Between...))
	for i := range probes {
		probes[i].Limit = betweenProbeLimit
	}

	why, err := await(probing, r.Plan.Patience, func() (string, bool, error) {
		seen, err := w.Prober.Probe(probing, r.Cluster, probes)
		if err != nil {
			return "", false, err
		}

		allResults := append(slices.Clip(results), seen...)
		why, waits := op.Holds(r.Cluster, *r.Plan, r.Steps[i].Step, allResults)
		return why, waits, nil
	})

	switch {
	case err != nil, ctx.Err() != nil:
		return false, ignoreIfDone(ctx, err)
	case probing.Err() != nil: // The run was cancelled or ended, which the next step notices.
		return false, w.refresh(ctx, r)
	case why == "":
		return false, nil
	}

	r.Steps[i].Trouble = why
	r.Steps[i].Cause = cause.Held
	return true, w.putStep(ctx, r.ID, r.Steps[i])
}
