// Package reader runs a read on one cluster for a run that reads many: the daily report, or a read on a group. It records what the
// read has found for the cluster's health, as the end of a run of its own would.
package reader

import (
	"context"
	"errors"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops/status"
	"alsbot/internal/runs"
	"alsbot/jobs/planner"
	"alsbot/jobs/queue"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// Reader reads clusters without creating runs.
type Reader struct {
	Store    store.Store
	Commands model.Catalogue
	Planner  *planner.Planner
	Prober   *reach.Prober
}

// Result is what a read has found on one cluster.
type Result struct {
	// Verdict has no outcome if the read ended before there was anything to judge.
	Verdict model.Verdict
	// Results has what the read's commands have printed.
	Results model.Results
	// Run stands for the read, with its cluster and its plan. It isn't stored.
	Run runs.Run
}

// Read runs a request on its cluster, as a part of the run `of`. Any failure is an error, and that includes a verdict that isn't a
// success. A failure is recorded too, unless ctx was cancelled.
func (rd *Reader) Read(ctx context.Context, of runs.Run, req model.Request) (Result, error) {
	one := runs.Run{ID: of.ID, By: of.By, Asked: of.Asked, Request: req, Effect: model.Read, Started: time.Now().UTC().Round(0)}
	got, failure := rd.read(ctx, &one, of.OnGroup())
	if errors.Is(ctx.Err(), context.Canceled) {
		return got, ctx.Err()
	}

	if failure == nil && got.Verdict.Outcome != model.Succeeded {
		failure = errors.New(got.Verdict.Summary)
	}
	if err := rd.record(context.WithoutCancel(ctx), one, got, failure != nil); err != nil {
		return Result{Results: got.Results}, err
	}

	rd.Planner.Checked(ctx, req.Cluster, got.Verdict.Data, got.Results.Unreached())
	return got, failure
}

// read plans a read, runs its steps and judges them. It sets the run's cluster. isShown is true if people get its verdict.
func (rd *Reader) read(ctx context.Context, one *runs.Run, isShown bool) (got Result, err error) {
	var plan model.Plan
	if one.Cluster, plan, err = rd.Planner.Build(ctx, *one); err != nil {
		return got, err
	}
	op, err := planner.OperationOf(rd.Commands, one.Request, one.Cluster.Kind)
	if err != nil {
		return got, err
	}

	one.Cluster.InList = true
	if f, stopped := plan.Stopped(); stopped {
		return got, &model.Refusal{Text: f.Text, Next: f.Fix}
	}
	if plan.Effect != model.Read {
		return got, &model.Refusal{Text: "`" + op.Name + "` is no longer a read, so it didn't run"}
	}
	if plan.Nothing != "" {
		return Result{Verdict: model.Verdict{Outcome: model.Succeeded, Summary: "Nothing to do: " + plan.Nothing, Whole: true}}, nil
	}

	if got.Results, err = rd.runSteps(ctx, one.Cluster, plan.Steps); err != nil {
		return got, err
	}
	if isShown {
		if err := rd.Planner.AddOpenItems(ctx, one); err != nil {
			return got, err
		}
	}

	verdict, err := rd.judge(ctx, op, *one, plan, got.Results)
	if err != nil {
		return got, err
	}
	one.Plan = &plan
	got.Verdict, got.Run = queue.WithWorstFinding(verdict, plan), *one
	return got, nil
}

// record stores what monitoring takes from a read. A verdict has only figures that could be read, so those of a failed one count too.
func (rd *Reader) record(ctx context.Context, one runs.Run, got Result, failed bool) error {
	if status.IsOfSome(one.Request) {
		return nil
	}

	v := got.Verdict
	if err := rd.Planner.RecordReading(ctx, one.ID, one.Cluster, v.Data, got.Results); err != nil {
		return err
	}
	if !failed && len(v.Archives) == 0 {
		return nil
	}

	one.Ended = time.Now().UTC().Round(0)
	return rd.Store.Update(ctx, func(tx store.Tx) error {
		err := runs.RecordBackupReadings(tx, one.Request.Cluster, v.Archives, one.Ended)
		if failed {
			err = errors.Join(err, report.RecordFailure(tx, one.ID, one.Request.Cluster, one.Request.Operation, one.Started))
		}
		return err
	})
}
