// Package reader runs a read on one cluster for a run that reads many: the daily report, or a read on a group. It records what the
// read found for the cluster's health, as the end of a run of its own would.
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

// Result is what a read found on one cluster.
type Result struct {
	// Verdict has no outcome if the read ended before there was anything to judge.
	Verdict model.Verdict
	// Results contains what the read's commands printed.
	Results model.Results
	// Run stands for the read, with its cluster and its plan. It isn't stored.
	Run runs.Run
}

// Read runs a read-only command such as `status` on one cluster, for the run parent, which is the daily report or a command on a group.
// It records what it finds for the cluster's health. Any failure is an error, and that includes a verdict that isn't a success.
// A failure is recorded too, unless ctx was cancelled.
func (rd *Reader) Read(ctx context.Context, parent runs.Run, req model.Request) (Result, error) {
	r := runs.Run{ID: parent.ID, By: parent.By, Asked: parent.Asked, Request: req, Effect: model.Read, Started: time.Now().UTC().Round(0)}
	isShown := parent.OnGroup()
	result, readErr := rd.read(ctx, &r, isShown)
	if errors.Is(ctx.Err(), context.Canceled) {
		return result, ctx.Err()
	}

	// readErr is returned only at the end, because a failed read is recorded too.
	if readErr == nil && result.Verdict.Outcome != model.Succeeded {
		readErr = errors.New(result.Verdict.Summary)
	}
	if err := rd.record(context.WithoutCancel(ctx), r, result, readErr != nil); err != nil {
		return Result{Results: result.Results}, err
	}

	rd.Planner.Checked(ctx, req.Cluster, result.Verdict.Data, result.Results.Unreached())
	return result, readErr
}

// read plans a read-only command, runs its steps and judges their output. It sets the cluster and the plan of r. isShown is true if people
// get the verdict, which then also needs the cluster's open items, such as a pending reboot. After an error, the result still contains what
// the steps printed.
func (rd *Reader) read(ctx context.Context, r *runs.Run, isShown bool) (result Result, err error) {
	var plan model.Plan
	if r.Cluster, plan, err = rd.Planner.Build(ctx, *r); err != nil {
		return result, err
	}
	op, err := planner.OperationOf(rd.Commands, r.Request, r.Cluster.Kind)
	if err != nil {
		return result, err
	}

	// The summary will follow the cluster's name in a list.
	r.Cluster.InList = true
	if finding, stopped := plan.Stopped(); stopped {
		return result, &model.Refusal{Text: finding.Text, Next: finding.Fix}
	}
	if plan.Effect != model.Read {
		return result, &model.Refusal{Text: "`" + op.Name + "` is no longer a read, so it didn't run"}
	}
	// Nothing is the reason why there is nothing to do.
	if plan.Nothing != "" {
		return Result{Verdict: model.Verdict{Outcome: model.Succeeded, Summary: "Nothing to do: " + plan.Nothing, Whole: true}}, nil
	}

	if result.Results, err = rd.runSteps(ctx, r.Cluster, plan.Steps); err != nil {
		return result, err
	}
	if isShown {
		if err := rd.Planner.AddOpenItems(ctx, r); err != nil {
			return result, err
		}
	}

	verdict, err := rd.judge(ctx, op, *r, plan, result.Results)
	if err != nil {
		return result, err
	}

	r.Plan = &plan
	result.Verdict = queue.WithWorstFinding(verdict, plan)
	result.Run = *r
	return result, nil
}

// record stores what a read-only command found on a cluster, such as the state of its backup files, for monitoring. It also stores that the
// command failed, if it did. A verdict contains only figures that could be read, so those of a failed verdict count too.
// A `status` of only some hosts isn't recorded.
func (rd *Reader) record(ctx context.Context, r runs.Run, result Result, failed bool) error {
	if status.IsOfSome(r.Request) {
		return nil
	}

	verdict := result.Verdict
	if err := rd.Planner.RecordReading(ctx, r.ID, r.Cluster, verdict.Data, result.Results); err != nil {
		return err
	}
	if !failed && len(verdict.Archives) == 0 {
		return nil
	}

	r.Ended = time.Now().UTC().Round(0)
	return rd.Store.Update(ctx, func(tx store.Tx) error {
		if err := runs.RecordBackupReadings(tx, r.Request.Cluster, verdict.Archives, r.Ended); err != nil {
			return err
		}
		if !failed {
			return nil
		}
		return report.RecordFailure(tx, r.ID, r.Request.Cluster, r.Request.Operation, r.Started)
	})
}
