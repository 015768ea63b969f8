// Package worker runs the steps of a started run on their nodes, stores their output, transfers archives, and gets the verdict.
//
// A command starts once, and a run with an unknown outcome waits for a person. The exception is a Harmless step, which changes no live
// data, and then simply fails. A reboot is ordered once, and only a new boot ID proves it. Success is judged by the cluster's state, and
// not by an exit status. If that state can't be read, the run is unconfirmed.
//
// The steps of a read run in parallel. A change runs only its downloads, its backups and the turns of a roll in parallel. Each host that
// is being worked on has a lane, which is a copy of the run with only that host's steps (lanes.go). The budget isn't stored: a step is
// recorded before it is sent, so after a crash the steps say which turns have begun.
//
// No approval depends on a baseline or a guard. A baseline is stored with the step that takes it, and is in the machine's record from the
// first change until the host passes. If a later inspection finds a loss, that host's comparison fails after all (relapse.go). A plan
// only notes the names of the services that run, for waiting.go. If a step has a Guard, its host is inspected just before the step is
// sent, and that inspection can only leave something out.
package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/jobs/aptpins"
	"alsbot/jobs/changelogs"
	"alsbot/jobs/driver"
	"alsbot/jobs/output"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/reach"
	"alsbot/jobs/starter"
	"alsbot/jobs/surveyor"
	"alsbot/store"
)

// Written asks the node of a running export how many bytes of the archive it has written. It returns 0 for other runs, and
// before the archive exists. It records nothing.
func (w *Worker) Written(ctx context.Context, id string) (int64, error) {
	r, _, err := w.Ledger.Load(ctx, id)
	if err != nil {
		return 0, err
	}

	i := r.InFlight()
	if r.State != runs.Running || i < 0 {
		return 0, nil
	}

	sizeProbe, writes := r.Steps[i].Step.SizeProbe()
	if !writes {
		return 0, nil
	}

	seen, err := w.Prober.Probe(ctx, r.Cluster, []model.Step{sizeProbe})
	if err != nil || !seen[0].OK() {
		return 0, err
	}

	output := strings.TrimSpace(string(seen[0].Output))
	lastLine := output[strings.LastIndexByte(output, '\n')+1:] // A login script may print lines before the size.
	size, err := strconv.ParseInt(lastLine, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("reading the size of the archive of run %s: %w", id, err)
	}
	return size, nil
}

// Worker runs the steps of runs on their nodes and judges the result.
type Worker struct {
	Changelogs *changelogs.Library
	Config     *config.Config
	Store      store.Store
	Ledger     *runs.Ledger
	Log        *slog.Logger
	Commands   model.Catalogue
	Rules      policy.Rules
	Runner     executor.Runner
	Prober     *reach.Prober
	Contacts   *reach.ContactLog
	Outputs    *output.Reader
	Recheck    *starter.Rechecker
	Pins       *aptpins.Keeper
	Surveyor   surveyor.Surveyor
	Courier    Courier
	Signal     func(run string) // reports that a run has new output or a new step
}

// Work runs the remaining steps of a running run, then verifies and judges the result. After a failed step or a cancel, only
// clean-up steps run.
func (w *Worker) Work(ctx context.Context, d *driver.Driver, r runs.Run) error {
	op, err := planner.OperationOf(w.Commands, r.Request, r.Cluster.Kind)
	if err != nil {
		return planner.FailRun(ctx, w.Ledger, r.ID, err)
	}

	prepareResumedSteps(&r)
	resetCopyReadings(&r)

	ahead := new(readAhead)
	defer ahead.end()

	for first := 0; first < len(r.Steps); {
		end := endOfPart(&r, first)
		lost, err := w.runPart(ctx, d, op, &r, span{first, end}, ahead)
		switch {
		case ctx.Err() != nil, errors.Is(err, driver.ErrEnded):
			return nil // The next start of alsbot attaches to the steps, unless a person has given up on them.
		case err != nil:
			return err
		case lost != nil:
			return w.markLost(ctx, r, *lost)
		}

		if err := w.recordRollbackExport(ctx, r, first); err != nil {
			return ignoreIfDone(ctx, err)
		}
		first = end
	}

	return w.judge(ctx, d, op, r, ahead)
}

// endOfPart returns the index after the steps that are run together with step first. Those are all steps that change hosts in turns,
// or some parallel downloads, or else the one step alone.
func endOfPart(r *runs.Run, first int) int {
	if isDownload(r, first) && !isTurn(r, first) {
		return endOfDownloads(r, first)
	}

	end := first + 1
	if !isTurn(r, first) {
		return end
	}

	for end < len(r.Steps) && isTurn(r, end) {
		end++
	}
	return end
}

// runPart runs what is left of a range of steps: one step, some parallel downloads, or all steps that change hosts in turns.
// It returns a step whose outcome is unknown, if there is one.
func (w *Worker) runPart(ctx context.Context, d *driver.Driver, op model.Operation, r *runs.Run, part span,
	ahead *readAhead) (lost *lostStep, err error) {
	first, end := part.first, part.end
	isSingleStep := !isTurn(r, first) && !isDownload(r, first)
	if isSingleStep {
		if !r.Steps[first].Ended.IsZero() || !isLeft(r.Steps[first], r.Skips(first)) {
			return nil, nil
		}
		if begins, err := w.mayBegin(ctx, d, op, r, first); !begins || err != nil {
			return nil, err
		}
		return w.carryOut(ctx, d, r, first)
	}

	untouched := !slices.ContainsFunc(r.Steps[first:end], func(s runs.StepRecord) bool { return s.Sent || !s.Ended.IsZero() })
	if untouched && !r.Skips(first) {
		// The answer isn't needed here. A first step that is withheld counts as failed, which keeps all other steps from beginning.
		if _, err := w.mayBegin(ctx, d, op, r, first); err != nil {
			return nil, err
		}
	}

	if isTurn(r, first) {
		lost, err = w.roll(ctx, d, r, first, end, ahead)
	} else {
		lost, err = w.download(ctx, d, r, first, end)
	}

	return lost, cmp.Or(err, w.refresh(ctx, r))
}

// isLeft reports whether a step still has to be run. A command that may be running is followed to its end even if its step is skipped.
func isLeft(s runs.StepRecord, skipped bool) bool {
	return s.Ended.IsZero() && (!skipped || s.InFlight())
}

// carryOut runs step i, which must be allowed to begin, together with the following steps that may run in parallel with it. It returns
// the step if its outcome is unknown.
func (w *Worker) carryOut(ctx context.Context, d *driver.Driver, r *runs.Run, i int) (lost *lostStep, err error) {
	s := &r.Steps[i]
	// Some commands end with figures that come from the results of earlier steps, such as those that select the name of an archive.
	// A command that was sent must stay as it is.
	if needsFigures := s.Step.Weigh && !s.Sent; needsFigures {
		results, err := w.results(ctx, *r)
		if err != nil {
			return nil, err
		}
		s.Step = s.Step.WithFigures(r.Operation(), r.Request, r.Cluster, *r.Plan, results)
	}

	var exit executor.Exit
	if n := countParallelSteps(*r, i); n > 1 {
		err = w.readTogether(ctx, d, r, i, n)
	} else {
		exit, err = w.runStep(ctx, d, r, i)
	}

	switch {
	case ctx.Err() != nil, err != nil:
		return nil, cmp.Or(ctx.Err(), err)
	case exit.State == executor.Lost:
		return &lostStep{s.ID, exit}, nil
	}

	return nil, w.refresh(ctx, r)
}

// refresh copies into r what others may have stored since r was read, above all a cancel. It returns driver.ErrEnded if the run has
// ended.
func (w *Worker) refresh(ctx context.Context, r *runs.Run) error {
	stored, err := w.Ledger.LoadOutline(ctx, r.ID)
	if err != nil {
		return err
	}
	if stored.State.Final() {
		return driver.ErrEnded
	}

	r.Cancel = stored.Cancel
	r.Remark = stored.Remark
	r.Unresponsive = stored.Unresponsive
	r.Troubled = stored.Troubled
	r.Cluster.OS.NeverReboot = stored.Cluster.OS.NeverReboot
	return nil
}

// markLost ends a run with an unknown outcome at a step, unless the run has already ended.
func (w *Worker) markLost(ctx context.Context, run runs.Run, lost lostStep) error {
	return w.Pins.End(ctx, run, model.Verdict{Outcome: model.Failed}, nil, func(_ store.Tx, r *runs.Run) error {
		if r.State.Final() {
			return runs.ErrUnchanged
		}

		step := slices.IndexFunc(r.Steps, func(s runs.StepRecord) bool { return s.ID == lost.id })
		r.Lose(step, lost.exit.Why)
		r.Steps[step].Over = lost.exit.Over
		return nil
	})
}

// restoredSince reports whether the store was restored from a snapshot after a time. Steps may then have run without a record.
func (w *Worker) restoredSince(ctx context.Context, since time.Time) (restored bool, err error) {
	err = w.Store.View(ctx, func(tx store.Tx) error {
		restored, err = auditlog.RestoredSince(tx, since)
		return err
	})
	return restored, err
}

// Collect fetches the remaining output and the exit status of step i of a run whose outcome was unknown, once the command has ended on its
// node. It updates r and the stored output, but not the run's record. If the command has finished, an error concerns only its output.
func (w *Worker) Collect(ctx context.Context, r *runs.Run, i int, t executor.Target) (executor.Exit, error) {
	s := &r.Steps[i]
	recorder := &stepRecorder{w: w, ctx: ctx, run: r.ID, rec: s, target: t}
	if err := recorder.loadEarlierOutput(); err != nil {
		return executor.Exit{}, err
	}

	exit, err := w.Runner.Run(ctx, t, executor.Command{ID: s.ID, Argv: s.Step.Command(), Offset: s.Size, Started: true}, recorder)
	if exit.State == executor.Finished {
		s.Exit = &exit.Status
	}
	return exit, err
}
