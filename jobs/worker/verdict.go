package worker

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/verdicts"
	"alsbot/internal/planning/judge"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
	"alsbot/jobs/queue"
	"alsbot/jobs/reach"
	"alsbot/jobs/screens"
	"alsbot/store"
)

// verifyPause is how long the worker waits before it probes a cluster again, for example one that is still starting.
const verifyPause = 3 * time.Second

// judge ends a run whose steps are over. It checks the run's effect on the cluster, and stores the result (the verdict).
func (w *Worker) judge(ctx context.Context, d *driver.Driver, op model.Operation, r runs.Run, ahead *readAhead) error {
	w.adoptSelfReboot(&r)
	results, err := w.results(ctx, r)
	if err != nil {
		return err
	}
	if err := w.Recheck.Planner.AddOpenItems(ctx, &r); err != nil {
		return err
	}

	probing, stop := d.CancelOnDecision(ctx, w.Ledger, r)
	defer stop()

	verdict, err := w.verify(ctx, probing, op, r, results, ahead)
	if err != nil {
		return err
	}

	// What a read-only run found may change the apt pins on hosts, and so the list of things left to do. The verdict is made again then.
	if r.Effect == model.Read && w.Pins.AfterReading(probing, r.Request.Cluster, verdict.Data, results.Unreached()) {
		if err := w.Recheck.Planner.AddOpenItems(ctx, &r); err != nil {
			return err
		}
		if verdict, err = w.verify(ctx, probing, op, r, results, ahead); err != nil {
			return err
		}
	}

	if err := w.findUnprotectedData(ctx, probing, r, results); err != nil {
		return err
	}

	if ctx.Err() == nil {
		screenWriter := screens.Writer{Config: w.Config, Store: w.Store}
		if err := screenWriter.Complete(ctx, r, results, &verdict); err != nil {
			return err
		}
	}

	if r.Effect != model.Read && verdict.Outcome == model.Succeeded { // The run may have repaired a failed host.
		if err := w.Recheck.Planner.ReviewSuspects(ctx, r); err != nil {
			return err
		}
	}

	if ctx.Err() != nil { // alsbot is stopping, so the verdict may be incomplete. Its next start judges the run again.
		return nil
	}

	return w.Pins.End(ctx, r, verdict, results.Unreached(), func(_ store.Tx, stored *runs.Run) error {
		if stored.State.Final() {
			return runs.ErrUnchanged
		}
		stored.Steps = r.Steps
		conclude(stored, verdict)
		return nil
	})
}

// verify checks the cluster until it is clear whether a run had its effect (the verdict). If the plan's patience is over first, or probing
// ends, the last verdict stands. results are those of the run's steps. When ctx has ended, verify returns no verdict and no error.
func (w *Worker) verify(ctx, probing context.Context, op model.Operation, r runs.Run, results model.Results,
	ahead *readAhead) (model.Verdict, error) {
	if moved := w.resultsIfMoved(r); moved != nil {
		return verdicts.Conclude(op, r.Request, r.Cluster, *r.Plan, append(slices.Clip(results), moved...)), nil
	}

	results = append(results, w.Prober.SecondSources(probing, r.Cluster, r.Plan.Steps, results)...)
	if err := w.Recheck.Planner.AddStage(ctx, r, &r.Cluster); err != nil {
		return model.Verdict{}, ignoreIfDone(ctx, err)
	}

	deadline := time.Now().Add(r.Plan.Patience)
	for {
		seen, err := w.probeForVerdict(probing, r, ahead)
		if err != nil || ctx.Err() != nil {
			return model.Verdict{}, ignoreIfDone(ctx, err)
		}

		seen = slices.Concat(results, seen)
		if err := w.Changelogs.Consult(ctx, probing, op, r.Request, &r.Cluster, seen); err != nil {
			return model.Verdict{}, ignoreIfDone(ctx, err)
		}

		verdict := verdicts.Conclude(op, r.Request, r.Cluster, *r.Plan, seen)
		isFinal := verdict.Outcome != model.Waiting || r.Cancel != nil || time.Now().After(deadline)
		if isFinal {
			if probes := judge.LogProbes(verdict, r.Cluster); len(probes) > 0 {
				logs, _ := w.Prober.Probe(probing, r.Cluster, probes) // The verdict stands without the log.
				verdict = verdicts.Conclude(op, r.Request, r.Cluster, *r.Plan, append(seen, logs...))
			}
			err := w.warnOfSpace(ctx, r, seen, &verdict)
			return verdict, ignoreIfDone(ctx, err)
		}

		if !sleep(probing, verifyPause) {
			return verdict, nil
		}
	}
}

// resultsIfMoved returns failed results for the verification if the config now leads to other machines than the steps ran on.
// Otherwise it returns nil.
func (w *Worker) resultsIfMoved(r runs.Run) model.Results {
	moved := w.movedNode(r, r.Plan.Verify)
	if moved == "" {
		return nil
	}

	var failed model.Results
	for _, s := range r.Plan.Verify {
		failed = append(failed, model.Result{Key: s.ResultKey(), Step: s.Name, Node: s.Node, Trouble: "the config has changed: " + moved})
	}
	return failed
}

// movedNode checks whether the config now leads one of some probes to another machine than the run's plan names, as after a change of
// address. It returns the first difference as a clause, or "". For a run that only reads, it always returns "".
func (w *Worker) movedNode(r runs.Run, probes []model.Step) string {
	if r.Effect == model.Read {
		return ""
	}

	for _, s := range probes {
		target, err := w.target(r.Cluster, s)
		if err != nil || s.Copy != nil {
			continue
		}
		if moved := r.Plan.Moved(reach.TargetOf(s.Node, target)); moved != "" {
			return moved
		}
	}
	return ""
}

// ignoreIfDone returns err, or nil if ctx has ended. alsbot is stopping then, and its next start continues the run.
func ignoreIfDone(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// tolerant returns copies of probes that report a failure in their result and not as an error, because a verdict is needed in any
// case.
func tolerant(steps []model.Step) []model.Step {
	probes := make([]model.Step, len(steps))
	for i, s := range steps {
		s.Tolerate = true
		probes[i] = s
	}
	return probes
}

// conclude sets a run's final state from its verdict. A cancel counts only if the verdict is unclear, or if it cut a command short.
func conclude(r *runs.Run, v model.Verdict) {
	if r.Effect == model.Read && r.Plan != nil {
		v = queue.WithWorstFinding(v, *r.Plan)
	}

	r.Verdict = &v
	r.Next = v.Next

	isClear := v.Outcome == model.Failed || v.Outcome == model.Succeeded
	cancelCounts := false
	if r.Cancel != nil {
		cancelCounts = !isClear || cutShort(*r)
	}
	// Unseen means that the result depends on a node that can't be asked.
	waitsForUnreachable := v.Outcome == model.Waiting && v.Unseen
	isUnconfirmed := v.Outcome == model.Unconfirmed || waitsForUnreachable

	switch {
	case cancelCounts:
		r.State = runs.Cancelled
		r.Trouble = "cancelled by " + r.Cancel.By.Name()
		if r.Effect != model.Read {
			r.Trouble += "; steps already done aren't undone"
		}
	case v.Outcome == model.Succeeded:
		r.State = runs.Succeeded
	case isUnconfirmed && r.Effect != model.Read:
		r.State = runs.Unconfirmed
	case v.Outcome == model.Waiting:
		r.State = runs.Failed
		r.Trouble = "the change didn't take effect in time"
	default:
		r.State = runs.Failed
	}
}

// cutShort reports whether the cancel of a cancelled run kept one of its commands from finishing. If not, the cancel doesn't change
// the run's outcome.
func cutShort(r runs.Run) bool {
	cancelledAt := r.Cancel.At
	r.Cancel = nil // Skipped then reports only the steps that the run would have left out without the cancel.
	for i, skipped := range r.Skipped() {
		s := &r.Steps[i]
		if s.Step.Always || skipped {
			continue
		}

		endedBeforeCancel := !s.Ended.IsZero() && s.Ended.Before(cancelledAt)
		if !endedBeforeCancel {
			return true
		}
	}
	return false
}

// readPatience is how long alsbot tries to read a step's output from its own disk. Then the run ends without the output, because
// other runs are waiting.
const readPatience = time.Minute

// results returns the results of a run's ended steps, with their output read back from the store.
func (w *Worker) results(ctx context.Context, r runs.Run) (model.Results, error) {
	results := make(model.Results, 0, len(r.Steps))
	for _, s := range r.Steps {
		if s.Ended.IsZero() {
			continue
		}

		result := s.Result()
		result.Cut = s.Size > reach.MaxResultSize
		var err error
		if result.Output, err = w.Outputs.Tail(ctx, s, reach.MaxResultSize); err != nil {
			if ctx.Err() != nil || time.Since(s.Ended) < readPatience {
				return nil, err
			}
			result.Trouble = "its output couldn't be read on the alsbot host: " + err.Error()
			result.Fix = model.Advise("check the alsbot host's disk")
		}

		results = append(results, result)
	}

	return results, nil
}
