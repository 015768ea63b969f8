package worker

import (
	"cmp"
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

// maySend reports whether step i is needed, and whether the gate lets it be sent. If not, the step has ended.
func (w *Worker) maySend(ctx context.Context, r *runs.Run, i int) (bool, error) {
	s := &r.Steps[i]
	if s.Sent && s.Step.Turn.Phase != turn.Others { // A check of the other nodes is made anew after a crash.
		return true, nil
	}
	if skipped, err := w.skipNeedlessReboot(ctx, r, i); skipped || err != nil {
		return false, err
	}
	if skipped, err := w.skipUnsafeOffload(ctx, r, i); skipped || err != nil {
		return false, err
	}

	ans := w.Rules.MaySendStep(*r, i)
	if !ans.Ends() {
		return true, nil
	}

	restored, err := w.restoredSince(ctx, r.Asked)
	// After a restore of the store, the step may have run already, so the outcome is unknown. A clean-up step is only withheld.
	if err == nil && restored && !s.Step.Always {
		err = cmp.Or(w.markLost(ctx, *r, lostStep{s.ID, executor.Exit{Why: storeRestored}}), driver.ErrEnded)
	}
	if err != nil {
		return false, err
	}

	return false, w.withhold(ctx, r, i, notSent(ans))
}

// hasWork reports whether step i of a turn has anything to do. If its node has just said that no service runs old code, it ends the
// step that would restart those services, without sending it.
func (w *Worker) hasWork(ctx context.Context, r *runs.Run, i int) (bool, error) {
	s := &r.Steps[i]
	asked := i - 1
	if asked >= 0 && r.Steps[asked].Reboot.State == turn.Needless {
		asked--
	}

	if s.Sent || !osupdates.IsRestart(s.Step) || asked < 0 || !roll.IsRebootQuestion(r.Steps[asked].Result()) {
		return true, nil
	}

	answers, err := w.results(ctx, runs.Run{Steps: r.Steps[asked : asked+1]})
	if err != nil || !slices.ContainsFunc(answers, apt.HasNothingToRestart) {
		return true, err
	}

	s.Started = time.Now().UTC().Round(0)
	return false, w.endStep(ctx, r, i, executor.Exit{State: executor.Finished}, nil)
}

// withhold ends step i without sending it.
func (w *Worker) withhold(ctx context.Context, r *runs.Run, i int, why error) error {
	r.Steps[i].Step.Tolerate = false // A withheld step stops the run, even if a failure of its command wouldn't.
	return w.endStep(ctx, r, i, executor.Exit{}, why)
}

// mayBegin is maySend, and also checks the cluster where the plan wants that before step i. If the step may not begin, only clean-up
// steps follow. r must be the whole run.
func (w *Worker) mayBegin(ctx context.Context, d *driver.Driver, op model.Operation, r *runs.Run, i int) (bool, error) {
	if r.Steps[i].Sent {
		return true, nil
	}
	if sends, err := w.maySend(ctx, r, i); !sends || err != nil {
		return false, err
	}

	if r.Plan.FollowsHooks(i) {
		again, err := w.afterHooks(ctx, d, *r)
		switch {
		case driver.WaitsForStore(err), errors.Is(err, store.ErrTooLong), ctx.Err() != nil:
			return false, err
		case err != nil:
			return false, w.withhold(ctx, r, i, err)
		}
		*r = again
	}

	// An operation with Holds checks the cluster between two steps that change something.
	if last := changedBefore(*r, i); op.Holds != nil && last >= 0 {
		held, err := w.checkBetweenSteps(ctx, d, op, r, last)
		return !held, err
	}

	return true, nil
}

func notSent(ans gate.Answer) error { return errors.New("it wasn't sent, because " + ans.Why) }

// afterHooks asks the gate before the command of a run whose hooks have run: they may have taken hours.
// It returns the run with its present plan, or an error that says what has changed.
func (w *Worker) afterHooks(ctx context.Context, d *driver.Driver, r runs.Run) (runs.Run, error) {
	for {
		ans, found, err := w.Recheck.Decide(ctx, d, r, gate.AfterHooks, gate.Found{})
		switch {
		case errors.Is(err, driver.ErrInterrupted): // If the run is cancelled, the step's start sees that.
			err = nil
		case err != nil:
		case ans.Ends():
			err = notSent(ans)
		case ans.Starts():
			err = w.Ledger.Amend(ctx, r.ID, func(now *runs.Run) {
				if now.State == r.State && now.Digest == r.Digest {
					starter.AdoptPlan(now, found.Reading)
				}
			})
		default:
			d.Sleep(ctx, starter.PauseFor(ans, r))
		}
		if err != nil {
			return r, err
		}

		now, _, err := w.Ledger.Load(ctx, r.ID)
		if err != nil || ans.For != gate.Contact || now.Cancel != nil || now.State.Final() {
			return now, err
		}
	}
}

// changedBefore returns the index of the last changing step before step i. It returns -1 if there is none, or if step i changes
// nothing.
func changedBefore(r runs.Run, i int) int {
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

// checkBetweenSteps waits until the run may continue after step i. It returns true if the step has to count as failed instead, so
// that no further change follows.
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
		why, waits := op.Holds(r.Cluster, *r.Plan, r.Steps[i].Step, append(results[:len(results):len(results)], seen...))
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
