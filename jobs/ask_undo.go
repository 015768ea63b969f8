package jobs

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/patch/osupdates"
	"alsbot/jobs/reply"
)

// This file completes a request for `os undo` that lacks its run.

// withLastUpdate improves the refusal, why, of an `os undo` that lacks the ID of a run: it adds the offer to undo the cluster's last
// update. It returns any other error unchanged, and also if it has nothing to offer.
func (e *Engine) withLastUpdate(ctx context.Context, ask reply.Ask, req model.Request, why error) error {
	var refusal *model.Refusal
	if !errors.As(why, &refusal) {
		return why
	}

	lacksRun := osupdates.IsUndo(req) && len(req.Args) == 0
	req.Cluster = cmp.Or(grammar.NamedCluster(ask.Text), req.Cluster)
	bareUndo := model.Request{Operation: osupdates.Undo.Name, Cluster: req.Cluster}.Command()
	op, exists := e.commands.Find(osupdates.Undo.Name)
	isOwnCommand := exists && op.Definition == "" // A procedure of the config may have taken the name.
	needsRun := lacksRun || slices.Contains(refusal.Next.Commands, bareUndo)
	if !needsRun || !isOwnCommand {
		return why
	}

	cluster, err := e.rights.ResolveCluster(ctx, ask.By, req.Cluster, ask.Origin.Channel)
	if err != nil {
		return why
	}

	offer, err := e.planner.OfferLastUndo(ctx, cluster)
	if err != nil || offer.Empty() {
		return why
	}
	return model.Refuse(offer, "%s", refusal.Text)
}
