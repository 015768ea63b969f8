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

// forecast plans a dry run on one cluster. Its row says what the command would do, when, and which approval it needs.
func (p *Poller) forecast(ctx context.Context, r runs.Run, req model.Request, op model.Operation) (answer, error) {
	one := runs.Run{ID: r.ID, Text: req.Command(), Request: req, Effect: op.Effect(req), By: r.By, Asked: r.Asked, State: runs.Planned}
	err := p.Queues.Admit(ctx, &one)
	if err == nil {
		one, err = p.Planner.WithBackupID(ctx, one)
	}
	if err != nil {
		return answer{}, err
	}

	c, plan, err := p.Planner.Build(ctx, one)
	if err != nil {
		return answer{}, err
	}
	if f, stopped := plan.Stopped(); stopped {
		return answer{}, &model.Refusal{Text: f.Text, Next: f.Fix}
	}

	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Summary: sentence("Nothing to do: " + plan.Nothing)}
	if plan.Nothing != "" {
		return answer{verdict: v}, nil
	}

	one.Request.Dry = false
	v.Summary = sentence(impact.Question(ops.OperationOn(c.Kind, req), one.Request, c, plan)) + " " + p.conditions(one)
	v.Report = queue.DescribePlan(plan)
	if found := plan.Warnings(); len(found) > 0 {
		v.Summary += " Warning: " + sentence(found[0].Text)
		v.Concern = true
	}

	return answer{verdict: v}, nil
}

// conditions says which approval a run would need, and when it would start if that isn't at once.
func (p *Poller) conditions(meant runs.Run) string {
	text := strings.Replace(p.Rules.DescribeNeeds(meant), "On @"+meant.Request.Cluster+" it", "It", 1) // The row has the name.
	if when := p.Rules.StartClause(meant); when != "" {
		text += " It starts" + when + "."
	}
	return text
}
