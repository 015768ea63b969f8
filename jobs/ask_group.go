package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/groupread"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
)

// addressGroup turns a new run into one on a group. It refuses the command unless every cluster of the group has it, and the
// requester may give it on each. A read leaves out the clusters that the requester may not see.
func (e *Engine) addressGroup(ctx context.Context, r *runs.Run, g access.Group) error {
	r.Request.Cluster, r.Request.Group = "", g.Name
	switch {
	case r.Effect == model.Destroy:
		return model.AndNothingStarted(model.Refusal{Text: fmt.Sprintf("`%s` can destroy data, so it takes no group", r.Request.Operation),
			Next: model.Advise("Name one cluster, such as @%s", g.Clusters[0].Name)})
	case g.Partial && !policy.ReadOnly(*r):
		return model.AndNothingStarted(model.Refusal{Text: fmt.Sprintf("You don't have access to all clusters of @%s", g.Name),
			Next: model.Advise("Name one cluster, such as @%s", g.Clusters[0].Name)})
	}

	for _, c := range g.Clusters {
		req, op, err := e.requestOn(c, r.Request)
		if err == nil {
			err = e.rights.AuthorizeMember(ctx, r.By, op, req)
		}
		if err != nil {
			return err
		}
		r.Members = append(r.Members, runs.Member{Cluster: c.Name, Command: req.Command()})
	}

	return nil
}

// requestOn returns a group's request as one of its clusters understands it. On plain hosts, `patch install` is `os patch`.
func (e *Engine) requestOn(c config.Cluster, ofGroup model.Request) (model.Request, model.Operation, error) {
	one := groupread.WithoutTableFlags(ofGroup)
	one.Cluster, one.Group = c.Name, ""
	commands := policy.CommandsOn(e.cfg, e.all, c.Name)
	req, op, err := planner.Parse(commands, one.Command())
	_, has := grammar.Meant(commands, one.Operation)
	lacksCommand := err != nil && !has
	forOtherClusters := err == nil && len(op.Clusters) > 0 && !slices.Contains(op.Clusters, c.Name)
	isMember := func(cluster string) bool {
		members, _ := e.cfg.Group(ofGroup.Group)
		return access.Clusters(members).Has(cluster)
	}

	var no *model.Refusal
	switch {
	case lacksCommand || forOtherClusters:
		err = model.AndNothingStarted(model.Refusal{
			Text: fmt.Sprintf("@%s belongs to @%s, and has no command `%s`", c.Name, ofGroup.Group, one.Operation),
			Next: model.Advise("Name a cluster or a group that has it. To see them, type %s", model.Typed("clusters"))})
	case planner.MeansRoles(e.cfg, one.Operation, c, isMember):
		err = model.AndNothingStarted(model.Refusal{Text: fmt.Sprintf("`%s` means roles on ALS, and a service on @%s", one.Operation, c.Name),
			Next: model.Advise("Name a cluster, or a group of one kind. To see them, type %s", model.Typed("clusters"))})
	case errors.As(err, &no):
		err = &model.Refusal{Text: fmt.Sprintf("Nothing started, because of @%s: %s", c.Name, no.Text), Next: no.Next}
	}

	return req, op, err
}

// addressSeveral is addressGroup for a run that is to be stored. The clusters that a read covers in a channel are a group without a name.
func (e *Engine) addressSeveral(ctx context.Context, r *runs.Run, op model.Operation, g access.Group) error {
	if err := e.addressGroup(ctx, r, g); err != nil || !policy.ReadOnly(*r) || op.Name == reply.Daily {
		return err
	}
	return groupread.Prepare(r, op)
}

func clustersOf(r runs.Run) (names []string) {
	for _, m := range r.Members {
		names = append(names, m.Cluster)
	}
	return names
}
