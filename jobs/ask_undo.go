package jobs

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/osupdates"
	"alsbot/jobs/reply"
)

// This file completes a request for `os undo` or `stacks undo` that lacks its run.

// withLastUpdate improves the refusal, why, of an undo that lacks the ID of a run: it adds the offer to undo the cluster's last
// update. It returns any other error unchanged, and also if it has nothing to offer.
func (e *Engine) withLastUpdate(ctx context.Context, ask reply.Ask, req model.Request, why error) error {
	var refusal *model.Refusal
	if !errors.As(why, &refusal) {
		return why
	}

	req.Cluster = cmp.Or(grammar.NamedCluster(ask.Text), req.Cluster)
	undo := undoWithoutRun(req, refusal.Next)
	op, exists := e.commands.Find(undo)
	isOwnCommand := exists && op.Definition == "" // A procedure of the config may have taken the name.
	if undo == "" || !isOwnCommand {
		return why
	}

	cluster, err := e.rights.ResolveCluster(ctx, ask.By, req.Cluster, ask.Origin.Channel)
	if err != nil {
		return why
	}

	offer, err := e.planner.OfferLastUndo(ctx, cluster, undo)
	if err != nil || offer.Empty() {
		return why
	}
	return model.Refuse(offer, "%s", refusal.Text)
}

// undoWithoutRun returns the name of the undo that a refused request, or the advice of its refusal, has without a run. It may be "".
func undoWithoutRun(req model.Request, next model.Advice) string {
	if ops.IsUndo(req) && len(req.Args) == 0 {
		return req.Operation
	}

	for _, name := range []string{osupdates.Undo.Name, stacks.Undo.Name} {
		if slices.Contains(next.Commands, model.Request{Operation: name, Cluster: req.Cluster}.Command()) {
			return name
		}
	}
	return ""
}
