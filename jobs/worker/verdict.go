package worker

import (
	"cmp"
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

// verifyPause is how long judge waits before it probes a cluster again that is
// still starting.
const verifyPause = 3 * time.Second

// judge verifies the effect of a run on the cluster, and ends the run.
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
	if err == nil && r.Effect == model.Read && w.Pins.AfterReading(probing, r.Request.Cluster, verdict.Data, results.Unreached()) {
		if err = w.Recheck.Planner.AddOpenItems(ctx, &r); err == nil {
			verdict, err = w.verify(ctx, probing, op, r, results, ahead)
		}
	}

	if err == nil {
		err = w.survey(ctx, probing, r, results)
	}
	if err == nil && ctx.Err() == nil {
		err = screens.Writer{Config: w.Config, Store: w.Store}.Complete(ctx, r, results, &verdict)
	}
	if err == nil && r.Effect != model.Read && verdict.Outcome == model.Succeeded { // The run may have repaired a victim.
		err = w.Recheck.Planner.ReviewSuspects(ctx, r)
	}
	if err != nil || ctx.Err() != nil {
		return err
	}

	return w.Pins.End(ctx, r, verdict, results.Unreached(), func(_ store.Tx, now *runs.Run) error {
		if now.State.Final() {
			return runs.ErrUnchanged
		}
		now.Steps = r.Steps
		conclude(now, verdict)
		return nil
	})
}

// verify probes the cluster until the verdict is clear, the plan's patience is
// over, or probing ends: then the last verdict stands. It returns no verdict
// when ctx has ended.
func (w *Worker) verify(ctx, probing context.Context, op model.Operation, r runs.Run, results model.Results,
	ahead *readAhead) (model.Verdict, error) {
	if moved := w.resultsIfMoved(r); moved != nil {
		return verdicts.Conclude(op, r.Request, r.Cluster, *r.Plan, append(results[:len(results):len(results)], moved...)), nil
	}

	results = append(results, w.Prober.SecondSources(probing, r.Cluster, r.Plan.Steps, results)...)
	if err := w.Recheck.Planner.AddStage(ctx, r, &r.Cluster); err != nil {
		return model.Verdict{}, ignoreIfDone(ctx, err)
	}

	until := time.Now().Add(r.Plan.Patience)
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
		if verdict.Outcome != model.Waiting || r.Cancel != nil || time.Now().After(until) {
			if probes := judge.LogProbes(verdict, r.Cluster); len(probes) > 0 {
				logs, _ := w.Prober.Probe(probing, r.Cluster, probes) // The verdict stands without the log.
				verdict = verdicts.Conclude(op, r.Request, r.Cluster, *r.Plan, append(seen, logs...))
			}
			err := w.warnOfSpace(ctx, r, seen, &verdict)
			return verdict, ignoreIfDone(ctx, err)
		}

		select {
		case <-probing.Done():
			return verdict, nil
		case <-time.After(verifyPause):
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
	var out model.Results
	for _, s := range r.Plan.Verify {
		out = append(out, model.Result{Key: s.ResultKey(), Step: s.Name, Node: s.Node, Trouble: "the config has changed: " + moved})
	}
	return out
}

// movedNode says, as a clause, how the config now leads one of some probes to another machine than a change's plan names.
func (w *Worker) movedNode(r runs.Run, probes []model.Step) (moved string) {
	for _, s := range probes {
		t, err := w.target(r.Cluster, s)
		if err == nil && r.Effect != model.Read && s.Copy == nil {
			moved = cmp.Or(moved, r.Plan.Moved(reach.TargetOf(s.Node, t)))
		}
	}
	return moved
}

func ignoreIfDone(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// tolerant returns copies of probes that report a failure in their result and not as an error, because a verdict is needed in any
// case.
func tolerant(steps []model.Step) []model.Step {
	out := make([]model.Step, len(steps))
	for i, s := range steps {
		s.Tolerate = true
		out[i] = s
	}
	return out
}

// conclude turns a verdict into the run's final state. The verdict says what
// became of the steps.
func conclude(r *runs.Run, v model.Verdict) {
	if r.Effect == model.Read && r.Plan != nil {
		v = queue.WithWorstFinding(v, *r.Plan)
	}

	r.Verdict = &v
	r.Next = v.Next
	decided := v.Outcome == model.Failed || v.Outcome == model.Succeeded
	switch {
	case r.Cancel != nil && (!decided || cutShort(*r)):
		r.State = runs.Cancelled
		r.Trouble = "cancelled by " + r.Cancel.By.Name()
		if r.Effect != model.Read {
			r.Trouble += "; steps already done aren't undone"
		}
	case v.Outcome == model.Succeeded:
		r.State = runs.Succeeded
	// Unseen means that the verdict waits for a node that can't be asked.
	case (v.Outcome == model.Unconfirmed || v.Outcome == model.Waiting && v.Unseen) && r.Effect != model.Read:
		r.State = runs.Unconfirmed
	case v.Outcome == model.Waiting:
		r.State = runs.Failed
		r.Trouble = "the change didn't take effect in time"
	default:
		r.State = runs.Failed
	}
}

// cutShort reports whether a cancel has kept a command of the run from finishing. If not, the cancel doesn't change the run's
// outcome.
func cutShort(r runs.Run) bool {
	cancelled := r.Cancel.At
	r.Cancel = nil // Skipped then reports only the steps that the run would have left out without the cancel.
	for i, skipped := range r.Skipped() {
		if s := &r.Steps[i]; !s.Step.Always && !skipped && (s.Ended.IsZero() || !s.Ended.Before(cancelled)) {
			return true
		}
	}
	return false
}

// readPatience is how long alsbot tries to read a step's output from its own disk. Then the run ends without the output, because
// other runs are waiting.
const readPatience = time.Minute

// results returns what the steps printed, read back from the store.
func (w *Worker) results(ctx context.Context, r runs.Run) (model.Results, error) {
	rs := make(model.Results, 0, len(r.Steps))
	for _, s := range r.Steps {
		if s.Ended.IsZero() {
			continue
		}

		res := s.Result()
		res.Cut = s.Size > reach.MaxResultSize
		var err error
		if res.Output, err = w.Outputs.Tail(ctx, s, reach.MaxResultSize); err != nil {
			if ctx.Err() != nil || time.Since(s.Ended) < readPatience {
				return nil, err
			}
			res.Trouble, res.Fix = "its output couldn't be read on the alsbot host: "+err.Error(),
				model.Advise("check the alsbot host's disk")
		}

		rs = append(rs, res)
	}

	return rs, nil
}
