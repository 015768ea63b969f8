package jobs

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"alsbot/als"
	"alsbot/config"
	"alsbot/executor"
	"alsbot/runs"
	"alsbot/store"
)

// worker runs the steps of runs on their nodes and judges the result.
type worker struct {
	cfg      *config.Config
	st       store.Store
	ledger   *runs.Ledger
	log      *slog.Logger
	all      als.Catalogue
	rules    policy
	exec     executor.Runner
	prober   *Prober
	contacts *contacts
	outputs  *outputs
	recheck  *rechecker
	courier  courier
	signal   func(run string) // reports that a run has new output or a new step
}

// work runs the steps of a running run from where they stand, verifies and
// judges. After a failed step, or a cancel, only clean-up steps run.
func (w *worker) work(ctx context.Context, d *driver, r runs.Run) error {
	op, err := operation(w.all, r)
	if err != nil {
		return unplanned(ctx, w.ledger, r.ID, err)
	}
	for i := range r.Steps {
		s := &r.Steps[i]
		if !s.Ended.IsZero() || r.Skips(i) && i != r.InFlight() {
			continue
		}
		begins, err := w.mayBegin(ctx, d, op, &r, i)
		switch {
		case ctx.Err() != nil, errors.Is(err, errEnded):
			return nil
		case err != nil:
			return err
		case !begins:
			continue
		}
		s = &r.Steps[i]
		if s.Step.Weigh && !s.Sent {
			results, err := w.results(ctx, r)
			if err != nil {
				return err
			}
			s.Step = s.Step.Weighed(r.Request, r.Cluster, results)
		}
		exit, err := w.step(ctx, d, &r, i)
		switch {
		case ctx.Err() != nil, errors.Is(err, errEnded):
			return nil // the next start attaches to it, or a person has given up on it
		case err != nil:
			return err
		case exit.State == executor.Lost:
			return w.lose(ctx, r.ID, i, exit)
		}
		now, _, err := w.ledger.Load(ctx, r.ID)
		if err != nil || now.State.Final() {
			return err
		}
		if r.Effect == als.Read {
			now.Steps = r.Steps // they are recorded with the verdict
		}
		r = now
	}
	return w.judge(ctx, d, op, r)
}

func (w *worker) lose(ctx context.Context, id string, step int, exit executor.Exit) error {
	_, err := w.ledger.Transition(ctx, id, runs.System, func(_ store.Tx, r *runs.Run) error {
		if r.State.Final() {
			return runs.ErrUnchanged
		}
		r.Lose(step, exit.Why)
		r.Steps[step].Over = exit.Over
		return nil
	})
	return err
}

func (w *worker) restoredSince(ctx context.Context, since time.Time) (restored bool, err error) {
	err = w.st.View(ctx, func(tx store.Tx) error {
		restored, err = runs.RestoredSince(tx, since)
		return err
	})
	return restored, err
}

// verifyPause is how long judge waits before it probes a cluster again that is
// still starting.
const verifyPause = 3 * time.Second

// judge verifies by effect and ends the run.
func (w *worker) judge(ctx context.Context, d *driver, op als.Operation, r runs.Run) error {
	results, err := w.results(ctx, r)
	if err != nil {
		return err
	}
	probing, stop := d.cancelOnDecision(ctx, w.ledger, r)
	defer stop()
	verdict, err := w.verify(ctx, probing, op, r, results)
	if err != nil || ctx.Err() != nil {
		return err
	}
	_, err = w.ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, now *runs.Run) error {
		if now.State.Final() {
			return runs.ErrUnchanged
		}
		now.Steps = r.Steps
		conclude(now, verdict)
		return nil
	})
	return err
}

// verify probes the cluster until the verdict is clear, the plan's patience is
// over, or probing ends: then the last verdict stands. It returns no verdict
// when ctx has ended.
func (w *worker) verify(ctx, probing context.Context, op als.Operation, r runs.Run, results als.Results) (als.Verdict, error) {
	if moved := w.unseen(r); moved != nil {
		return op.Conclude(r.Request, r.Cluster, *r.Plan, append(results[:len(results):len(results)], moved...)), nil
	}
	results = append(results, w.prober.secondSources(probing, r.Cluster, r.Plan.Steps, results)...)
	until := time.Now().Add(r.Plan.Patience)
	for {
		seen, err := w.prober.Probe(probing, r.Cluster, tolerant(r.Plan.Verify))
		if err != nil || ctx.Err() != nil {
			return als.Verdict{}, ignoreIfDone(ctx, err)
		}
		seen = append(results[:len(results):len(results)], seen...)
		verdict := op.Conclude(r.Request, r.Cluster, *r.Plan, seen)
		if verdict.Outcome != als.Waiting || r.Cancel != nil || time.Now().After(until) {
			if probes := verdict.LogProbes(r.Cluster); len(probes) > 0 {
				logs, _ := w.prober.Probe(probing, r.Cluster, probes) // The verdict stands without the log.
				verdict = op.Conclude(r.Request, r.Cluster, *r.Plan, append(seen, logs...))
			}
			return verdict, nil
		}
		select {
		case <-probing.Done():
			return verdict, nil
		case <-time.After(verifyPause):
		}
	}
}

// unseen returns the results of a verification that can't be made, because the config
// now leads to other machines than those of the steps; nil if it can.
func (w *worker) unseen(r runs.Run) als.Results {
	var out als.Results
	moved := ""
	for _, s := range r.Plan.Verify {
		t, err := w.target(r.Cluster, s)
		if err == nil && r.Effect != als.Read && s.Copy == nil {
			moved = cmp.Or(moved, r.Plan.Moved(TargetOf(s.Node, t)))
		}
		out = append(out, als.Result{Key: s.ResultKey(), Step: s.Name, Node: s.Node})
	}
	if moved == "" {
		return nil
	}
	for i := range out {
		out[i].Trouble = "the config has changed: " + moved
	}
	return out
}

func ignoreIfDone(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// tolerant turns probes that fail into results that say so: the verdict has to
// be given in any case.
func tolerant(steps []als.Step) []als.Step {
	out := make([]als.Step, len(steps))
	for i, s := range steps {
		s.Tolerate = true
		out[i] = s
	}
	return out
}

// conclude turns a verdict into the run's final state. The verdict says what
// became of the steps.
func conclude(r *runs.Run, v als.Verdict) {
	if r.Effect == als.Read && r.Plan != nil {
		v = heed(v, *r.Plan)
	}
	r.Verdict, r.Next = &v, v.Next
	switch {
	case r.Cancel != nil && (v.Outcome != als.Failed && v.Outcome != als.Succeeded || cutShort(*r)):
		r.State, r.Trouble = runs.Cancelled, "cancelled by "+r.Cancel.By.Name()
		if r.Effect != als.Read {
			r.Trouble += "; steps already done aren't undone"
		}
	case v.Outcome == als.Succeeded:
		r.State = runs.Succeeded
	case (v.Outcome == als.Unconfirmed || v.Outcome == als.Waiting && v.Unseen) && r.Effect != als.Read:
		r.State = runs.Unconfirmed
	case v.Outcome == als.Waiting:
		r.State, r.Trouble = runs.Failed, "the change didn't take effect in time"
	default:
		r.State = runs.Failed
	}
}

// cutShort reports whether a cancel has kept a command of the run from its end. If not, the
// run has come to its own end, if that is known.
func cutShort(r runs.Run) bool {
	cancelled := r.Cancel.At
	r.Cancel = nil
	for i, s := range r.Steps {
		if !s.Step.Always && !r.Skips(i) && (s.Ended.IsZero() || !s.Ended.Before(cancelled)) {
			return true
		}
	}
	return false
}

// readPatience is how long alsbot tries to read a step's output back from its
// own disk before the run ends without it: other runs wait for this one.
const readPatience = time.Minute

// results returns what the steps printed, read back from the store.
func (w *worker) results(ctx context.Context, r runs.Run) (als.Results, error) {
	var rs als.Results
	for _, s := range r.Steps {
		if s.Ended.IsZero() {
			continue
		}
		res := s.Step.Result()
		res.Trouble, res.Fix, res.Began = s.Trouble, s.Fix, s.Started
		if s.Exit != nil {
			res.Exit = *s.Exit
		}
		res.Cut = s.Size > readerLimit
		res.NotBegun = s.Exit == nil && !s.Begun && !s.Step.Repeatable
		var err error
		if res.Output, err = w.outputs.tail(ctx, s, readerLimit); err != nil {
			if ctx.Err() != nil || time.Since(s.Ended) < readPatience {
				return nil, err
			}
			res.Trouble, res.Fix = "its output couldn't be read on the alsbot host: "+err.Error(), als.Advise("check the alsbot host's disk")
		}
		rs = append(rs, res)
	}
	return rs, nil
}
