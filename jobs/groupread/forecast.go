package groupread

import (
	"context"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/planning/impact"
	"alsbot/internal/runs"
	"alsbot/jobs/queue"
)

// forecast plans a group's dry run on one of its clusters. The answer says what the command would do, when, and which approval it needs.
func (p *Poller) forecast(ctx context.Context, r runs.Run, req model.Request, op model.Operation) (answer, error) {
	trial := runs.Run{ID: r.ID, Text: req.Command(), Request: req, Effect: op.Effect(req), By: r.By, Asked: r.Asked, State: runs.Planned}
	if err := p.Queues.Admit(ctx, &trial); err != nil {
		return answer{}, err
	}
	trial, err := p.Planner.WithBackupID(ctx, trial)
	if err != nil {
		return answer{}, err
	}

	c, plan, err := p.Planner.Build(ctx, trial)
	if err != nil {
		return answer{}, err
	}
	if finding, stopped := plan.Stopped(); stopped {
		return answer{}, &model.Refusal{Text: finding.Text, Next: finding.Fix}
	}

	verdict := model.Verdict{Outcome: model.Succeeded, Whole: true}
	// Nothing is the reason why there is nothing to do.
	if plan.Nothing != "" {
		verdict.Summary = sentence("Nothing to do: " + plan.Nothing)
		return answer{verdict: verdict}, nil
	}

	trial.Request.Dry = false // The row describes the real command.
	question := impact.Question(ops.OperationOn(c.Kind, req), trial.Request, c, plan)
	verdict.Summary = sentence(question) + " " + p.conditions(trial)
	verdict.Report = queue.DescribePlan(plan)
	if warnings := plan.Warnings(); len(warnings) > 0 {
		verdict.Summary += " Warning: " + sentence(warnings[0].Text)
		verdict.Concern = true
	}

	return answer{verdict: verdict}, nil
}

// conditions says which approval a run would need, and when it would start if that isn't at once.
func (p *Poller) conditions(r runs.Run) string {
	text := strings.Replace(p.Rules.DescribeNeeds(r), "On @"+r.Request.Cluster+" it", "It", 1) // The row already names the cluster.
	if clause := p.Rules.StartClause(r); clause != "" {
		text += " It starts" + clause + "."
	}
	return text
}
