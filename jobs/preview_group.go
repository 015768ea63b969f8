package jobs

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/planner"
	"alsbot/jobs/reply"
)

// previewGroup shows what a command on a group of clusters would do, without creating a run. It makes the checks of a real request, but
// plans the command only for the group's first cluster.
func (e *Engine) previewGroup(ctx context.Context, by runs.Principal, text string, group access.Group) (reply.Preview, error) {
	req, op, err := planner.Parse(e.commandsFor(ctx, reply.Ask{By: by}, text), text)
	if err != nil {
		return reply.Preview{}, err
	}

	r := runs.Run{Request: req, Effect: op.Effect(req), By: by}
	if err := e.addressGroup(ctx, &r, group); err != nil {
		return reply.Preview{}, err
	}

	r.Text = r.Request.Command()
	trial := r // Admit checks the request, and rewrites the command of each cluster, so it gets a copy.
	trial.Members = slices.Clone(r.Members)
	trial.Asked = time.Now()
	if err := e.sequences.Admit(ctx, &trial); err != nil {
		return reply.Preview{}, err
	}

	const noChannel = "" // The command of a member names its cluster.
	preview, err := e.forms.Preview(ctx, by, r.Members[0].Command, noChannel)
	if err != nil {
		return preview, err
	}
	preview.Sequence = &r
	return preview, nil
}
