package jobs

import (
	"context"
	"errors"
	"slices"

	"alsbot/internal/grammar"
	"alsbot/internal/model"
	"alsbot/internal/ops/ospatch"
	"alsbot/jobs/reply"
)

// This file completes a request for `os undo` that lacks its cluster or its run.

// withClusterOfRun returns the text of a command. An undo that names no cluster gets that of its run, if the person may see the run.
func (e *Engine) withClusterOfRun(ctx context.Context, a reply.Ask) string {
	req, err := grammar.ParseForAnyKind(a.Text, e.all)
	if op, _ := e.all.Find(req.Operation); err != nil || req.Cluster != "" || op.Name != ospatch.Undo.Name || op.Definition != "" {
		return a.Text
	}
	r, _, err := e.builtins.VisibleRun(ctx, a.By, req.Arg(0))
	if err != nil {
		return a.Text
	}
	req.Cluster = r.Request.Cluster
	return model.Command(req)
}

// withLastUpdate offers the undo of the cluster's last update, in the place of a refusal that is about an undo without a run.
func (e *Engine) withLastUpdate(ctx context.Context, a reply.Ask, req model.Request, why error) error {
	var refusal *model.Refusal
	if !errors.As(why, &refusal) {
		return why
	}
	lacksRun := ospatch.IsUndo(req) && len(req.Args) == 0
	req.Cluster = grammar.NamedCluster(a.Text)
	bare := model.Command(model.Request{Operation: ospatch.Undo.Name, Cluster: req.Cluster})
	if op, _ := e.all.Find(ospatch.Undo.Name); !lacksRun && !slices.Contains(refusal.Next.Commands, bare) || op.Name == "" || op.Definition != "" {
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
