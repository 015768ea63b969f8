// Package worker runs the steps of a started run on their nodes, stores their output, transfers archives, and gets the verdict.
package worker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"time"

	"alsbot/config"
	"alsbot/executor"
	"alsbot/internal/kernel"
	"alsbot/jobs/internal/driver"
	"alsbot/jobs/internal/output"
	"alsbot/jobs/internal/planner"
	"alsbot/jobs/internal/policy"
	"alsbot/jobs/internal/reach"
	"alsbot/jobs/internal/starter"
	"alsbot/runs"
	"alsbot/store"
)

// Written asks the node of a running export how many bytes of the archive it has written. It returns 0 for other runs, and
// before the archive exists. It records nothing.
func (w *Worker) Written(ctx context.Context, id string) (int64, error) {
	r, _, err := w.Ledger.Load(ctx, id)
	i := r.InFlight()
	if err != nil || r.State != runs.Running || i < 0 {
		return 0, err
	}
	probe, writes := r.Steps[i].Step.SizeProbe()
	if !writes {
		return 0, nil
	}
	seen, err := w.Prober.Probe(ctx, r.Cluster, []kernel.Step{probe})
	if err != nil || !seen[0].OK() {
		return 0, err
	}
	output := strings.TrimSpace(string(seen[0].Output))
	// A login script may print lines before the size.
	bytes, err := strconv.ParseInt(output[strings.LastIndexByte(output, '\n')+1:], 10, 64)
	if err != nil {
		return 0, fmt.Errorf("reading the size of the archive of run %s: %w", id, err)
	}
	return bytes, nil
}

// Worker runs the steps of runs on their nodes and judges the result.
type Worker struct {
	Config   *config.Config
	Store    store.Store
	Ledger   *runs.Ledger
	Log      *slog.Logger
	Commands kernel.Catalogue
	Rules    policy.Rules
	Runner   executor.Runner
	Prober   *reach.Prober
	Contacts *reach.ContactLog
	Outputs  *output.Reader
	Recheck  *starter.Rechecker
	Courier  Courier
	Signal   func(run string) // reports that a run has new output or a new step
}

// Work runs the remaining steps of a running run, then verifies and judges the result. After a failed step or a cancel, only
// clean-up steps run.
func (w *Worker) Work(ctx context.Context, d *driver.Driver, r runs.Run) error {
	op, err := planner.OperationOf(w.Commands, r)
	if err != nil {
		return planner.FailRun(ctx, w.Ledger, r.ID, err)
	}
	resume(&r)
	for i := range r.Steps {
		s := &r.Steps[i]
		if !s.Ended.IsZero() || r.Skips(i) && i != r.InFlight() {
			continue
		}
		begins, err := w.mayBegin(ctx, d, op, &r, i)
		switch {
		case ctx.Err() != nil, errors.Is(err, driver.ErrEnded):
			return nil
		case err != nil:
			return err
		case !begins:
			continue
		}
		s = &r.Steps[i]
		if s.Step.Weigh && !s.Sent { // The step's command takes figures from the results of the steps before it.
			results, err := w.results(ctx, r)
			if err != nil {
				return err
			}
			s.Step = s.Step.Weighed(r.Request, r.Cluster, results)
		}
		var exit executor.Exit
		if n := together(r, i); n > 1 {
			err = w.readTogether(ctx, d, &r, i, n)
		} else {
			exit, err = w.runStep(ctx, d, &r, i)
		}
		switch {
		case ctx.Err() != nil, errors.Is(err, driver.ErrEnded):
			return nil // The next start of alsbot attaches to the step, unless a person has given up on it.
		case err != nil:
			return err
		case exit.State == executor.Lost:
			return w.markLost(ctx, r.ID, i, exit)
		}
		now, _, err := w.Ledger.Load(ctx, r.ID)
		if err != nil || now.State.Final() {
			return err
		}
		if r.Effect == kernel.Read {
			now.Steps = r.Steps // The steps of a read are stored only with its verdict.
		}
		r = now
	}
	return w.judge(ctx, d, op, r)
}

// markLost ends a run with an unknown outcome at a step, unless the run has already ended.
func (w *Worker) markLost(ctx context.Context, id string, step int, exit executor.Exit) error {
	_, err := w.Ledger.Transition(ctx, id, runs.System, func(_ store.Tx, r *runs.Run) error {
		if r.State.Final() {
			return runs.ErrUnchanged
		}
		r.Lose(step, exit.Why)
		r.Steps[step].Over = exit.Over
		return nil
	})
	return err
}

func (w *Worker) restoredSince(ctx context.Context, since time.Time) (restored bool, err error) {
	err = w.Store.View(ctx, func(tx store.Tx) error {
		restored, err = runs.RestoredSince(tx, since)
		return err
	})
	return restored, err
}

// Collect fetches the remaining output and the exit status of step i of a lost run, once the command has ended on its node. It
// updates r and the stored output, but not the ledger. If the command has finished, an error concerns only its output.
func (w *Worker) Collect(ctx context.Context, r *runs.Run, i int, t executor.Target) (executor.Exit, error) {
	s := &r.Steps[i]
	recorder := &stepRecorder{w: w, ctx: ctx, run: r.ID, i: i, rec: s, target: t}
	if err := recorder.loadEarlierOutput(); err != nil {
		return executor.Exit{}, err
	}
	exit, err := w.Runner.Run(ctx, t, executor.Command{ID: s.ID, Argv: s.Step.Command(), Offset: s.Size, Started: true}, recorder)
	if exit.State == executor.Finished {
		s.Exit = &exit.Status
	}
	return exit, err
}
