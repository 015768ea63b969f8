package jobs

import (
	"context"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
)

// Promotion returns what the messages of a patch run say about other clusters: where its patches are already installed, and the command
// that installs them elsewhere. It reads only the store. A failure is only logged, because the message has to go out anyway.
func (e *Engine) Promotion(ctx context.Context, r runs.Run) reply.Promotion {
	result, err := e.planner.Promotions().Of(ctx, r)
	if err != nil {
		e.log.Warn("reading which patches the other clusters have", "run", r.ID, "error", err)
	}
	if op, _ := e.commands.Find(r.Request.Operation); op.Definition != "" { // A procedure took the command's name since the run.
		result.Command = ""
	}
	return result
}

// checkLike refuses a new run at once if its --like or --tested-on can't work.
func (e *Engine) checkLike(ctx context.Context, r runs.Run) error {
	commandsOn := func(cluster string) model.Catalogue { return policy.CommandsOn(e.cfg, e.commands, cluster) }
	return e.planner.Promotions().Check(ctx, r, commandsOn)
}

// narrowedForm returns the form for a request. With --like, which repeats an earlier run's updates on another cluster, the form offers only
// the clusters on which that works.
func (e *Engine) narrowedForm(ctx context.Context, by runs.Principal, req model.Request, channel string) (reply.Form, error) {
	form, err := e.forms.Form(ctx, by, req, channel)
	if err != nil {
		return form, err
	}
	err = e.planner.Promotions().Narrow(ctx, by, &form)
	return form, err
}
