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

// withLastUpdate offers the undo of the cluster's last update, in the place of a refusal that is about an undo without a run.
func (e *Engine) withLastUpdate(ctx context.Context, a reply.Ask, req model.Request, why error) error {
	var refusal *model.Refusal
	if !errors.As(why, &refusal) {
		return why
	}

	lacksRun := osupdates.IsUndo(req) && len(req.Args) == 0
	req.Cluster = cmp.Or(grammar.NamedCluster(a.Text), req.Cluster)
	bare := model.Request{Operation: osupdates.Undo.Name, Cluster: req.Cluster}.Command()
	op, exists := e.all.Find(osupdates.Undo.Name)
	isOwnCommand := exists && op.Definition == ""
	needsRun := lacksRun || slices.Contains(refusal.Next.Commands, bare)
	if !needsRun || !isOwnCommand {
		return why
	}

	cluster, err := e.rights.ResolveCluster(ctx, a.By, req.Cluster, a.Origin.Channel)
	if err != nil {
		return why
	}

	offer, err := e.planner.OfferLastUndo(ctx, cluster)
	if err != nil || offer.Empty() {
		return why
	}
	return model.Refuse(offer, "%s", refusal.Text)
}
