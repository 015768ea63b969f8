package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"alsbot/config"
	"alsbot/internal/grammar"
	"alsbot/internal/kernel"
	"alsbot/jobs/internal/access"
	"alsbot/jobs/internal/groupread"
	"alsbot/jobs/internal/planner"
	"alsbot/jobs/internal/policy"
	"alsbot/runs"
)

// addressGroup turns a new run into one on a group. It refuses the command unless every cluster of the group has it, and the
// requester may give it on each. A read leaves out the clusters that the requester may not see.
func (e *Engine) addressGroup(ctx context.Context, r *runs.Run, g access.Group) error {
	r.Request.Cluster, r.Request.Group = "", g.Name
	switch {
	case r.Effect == kernel.Destroy:
		return &kernel.Refusal{Text: fmt.Sprintf("`%s` can destroy data, so it takes no group. Nothing started", r.Request.Operation),
			Next: kernel.Advise("Name one cluster, such as @%s", g.Clusters[0].Name)}
	case g.Partial && !policy.ReadOnly(*r):
		return &kernel.Refusal{Text: fmt.Sprintf("You don't have access to all clusters of @%s. Nothing started", g.Name),
			Next: kernel.Advise("Name one cluster, such as @%s", g.Clusters[0].Name)}
	}
	for _, c := range g.Clusters {
		req, op, err := e.requestOn(c, r.Request)
		if err == nil {
			err = e.rights.AuthorizeMember(ctx, r.By, op, req)
		}
		if err != nil {
			return err
		}
		r.Members = append(r.Members, runs.Member{Cluster: c.Name, Command: kernel.Command(req)})
	}
	return nil
}

// requestOn returns a group's request as one of its clusters understands it. On plain hosts, `patch install` is `os patch`.
func (e *Engine) requestOn(c config.Cluster, ofGroup kernel.Request) (kernel.Request, kernel.Operation, error) {
	one := groupread.WithoutTableFlags(ofGroup)
	one.Cluster, one.Group = c.Name, ""
	commands := policy.CommandsOn(e.cfg, e.all, c.Name)
	req, op, err := planner.Parse(commands, kernel.Command(one))
	_, has := grammar.Meant(commands, one.Operation)
	lacksCommand := err != nil && !has
	forOtherClusters := err == nil && len(op.Clusters) > 0 && !slices.Contains(op.Clusters, c.Name)
	isMember := func(cluster string) bool {
		members, _ := e.cfg.Group(ofGroup.Group)
		return slices.ContainsFunc(members, func(member config.Cluster) bool { return member.Name == cluster })
	}
	var no *kernel.Refusal
	switch {
	case lacksCommand || forOtherClusters:
		err = &kernel.Refusal{
			Text: fmt.Sprintf("@%s belongs to @%s, and has no command `%s`. Nothing started", c.Name, ofGroup.Group, one.Operation),
			Next: kernel.Advise("Name a cluster or a group that has it. To see them, type %s", kernel.Typed("clusters"))}
	case planner.MeansRoles(e.cfg, one.Operation, c, isMember):
		err = &kernel.Refusal{Text: fmt.Sprintf("`%s` means roles on ALS, and a service on @%s. Nothing started", one.Operation, c.Name),
			Next: kernel.Advise("Name a cluster, or a group of one kind. To see them, type %s", kernel.Typed("clusters"))}
	case errors.As(err, &no):
		err = &kernel.Refusal{Text: fmt.Sprintf("Nothing started, because of @%s: %s", c.Name, no.Text), Next: no.Next}
	}
	return req, op, err
}
