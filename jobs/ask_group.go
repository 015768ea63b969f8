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

// addressGroup turns a new run into a run on a group. It refuses the command unless every cluster of the group has that command, and the
// requester may give it on each. A read leaves out the clusters that the requester may not see.
func (e *Engine) addressGroup(ctx context.Context, r *runs.Run, group access.Group) error {
	r.Request.Cluster, r.Request.Group = "", group.Name
	switch {
	case r.Effect == model.Destroy:
		return model.AndNothingStarted(model.Refusal{Text: fmt.Sprintf("`%s` can destroy data, so it takes no group", r.Request.Operation),
			Next: model.Advise("Name one cluster, such as @%s", group.Clusters[0].Name)})
	case group.Partial && !policy.ReadOnly(*r):
		return model.AndNothingStarted(model.Refusal{Text: fmt.Sprintf("You don't have access to all clusters of @%s", group.Name),
			Next: model.Advise("Name one cluster, such as @%s", group.Clusters[0].Name)})
	}

	for _, cluster := range group.Clusters {
		req, op, err := e.requestForCluster(cluster, r.Request)
		if err != nil {
			return err
		}
		if err := e.rights.AuthorizeMember(ctx, r.By, op, req); err != nil {
			return err
		}
		r.Members = append(r.Members, runs.Member{Cluster: cluster.Name, Command: req.Command()})
	}

	return nil
}

// requestForCluster returns a group's request as one of its clusters understands it. On plain hosts, `patch install` is `os patch`. If the
// cluster can't take the request, the refusal names the cluster.
func (e *Engine) requestForCluster(cluster config.Cluster, ofGroup model.Request) (model.Request, model.Operation, error) {
	ofCluster := groupread.WithoutTableFlags(ofGroup)
	ofCluster.Cluster, ofCluster.Group = cluster.Name, ""
	commands := policy.CommandsOn(e.cfg, e.commands, cluster.Name)
	req, op, err := planner.Parse(commands, ofCluster.Command())

	_, hasCommand := grammar.Meant(commands, ofCluster.Operation)
	lacksCommand := err != nil && !hasCommand
	isForOtherClusters := err == nil && !allowsCluster(op, cluster.Name)
	if lacksCommand || isForOtherClusters {
		return req, op, model.AndNothingStarted(model.Refusal{
			Text: fmt.Sprintf("@%s belongs to @%s, and has no command `%s`", cluster.Name, ofGroup.Group, ofCluster.Operation),
			Next: model.Advise("Name a cluster or a group that has it. To see them, type %s", model.Typed("clusters"))})
	}

	isMember := func(name string) bool {
		members, _ := e.cfg.Group(ofGroup.Group)
		return access.Clusters(members).Has(name)
	}
	if planner.MeansRoles(e.cfg, ofCluster.Operation, cluster, isMember) {
		return req, op, model.AndNothingStarted(model.Refusal{
			Text: fmt.Sprintf("`%s` means roles on ALS, and a service on @%s", ofCluster.Operation, cluster.Name),
			Next: model.Advise("Name a cluster, or a group of one kind. To see them, type %s", model.Typed("clusters"))})
	}

	if refusal, isRefusal := errors.AsType[*model.Refusal](err); isRefusal {
		return req, op, &model.Refusal{Text: fmt.Sprintf("Nothing started, because of @%s: %s", cluster.Name, refusal.Text),
			Next: refusal.Next}
	}
	return req, op, err
}

// allowsCluster reports whether an operation is for all clusters, or lists the one with the given name.
func allowsCluster(op model.Operation, name string) bool {
	return len(op.Clusters) == 0 || slices.Contains(op.Clusters, name)
}

// addressSeveral turns a new run into a run on several clusters, and checks the requester's access on each. A read-only command also gets
// one step for each cluster, which will contain that cluster's answer. For a command that covers the clusters of its channel, group has no
// name.
func (e *Engine) addressSeveral(ctx context.Context, r *runs.Run, op model.Operation, group access.Group) error {
	if err := e.addressGroup(ctx, r, group); err != nil {
		return err
	}
	if !policy.ReadOnly(*r) || op.Name == reply.Daily { // The daily report reads its clusters itself.
		return nil
	}
	return groupread.Prepare(r, op)
}

// clustersOf returns the names of the members of a run on a group.
func clustersOf(r runs.Run) (names []string) {
	for _, m := range r.Members {
		names = append(names, m.Cluster)
	}
	return names
}
