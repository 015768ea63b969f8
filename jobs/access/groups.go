package access

import (
	"context"
	"errors"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/runs"
)

// Group is a group of clusters, as one person sees it.
type Group struct {
	Name string
	// Clusters contains the members that the person may see, in the group's order.
	Clusters Clusters
	// Partial is true if the config lists further members. It is false for `all`, which means all that the person may see.
	Partial bool
}

// ResolveGroup returns the group with a name. ok is false if the name is a cluster's, if there is no such group, or if the person
// may see none of its clusters. The caller then continues as with an unknown cluster, which doesn't reveal that the group exists.
func (rs *Rights) ResolveGroup(ctx context.Context, by runs.Principal, name string) (group Group, ok bool, err error) {
	members, ok := rs.Config.Group(name)
	if !ok {
		return Group{}, false, nil
	}

	visible, err := rs.Visible(ctx, by, AllClusters)
	if err != nil {
		return Group{}, false, err
	}

	group = visible.group(name, members)
	return group, len(group.Clusters) > 0, nil
}

// group returns the group with the given name and members, as a person sees it who may see only the clusters cs.
func (cs Clusters) group(name string, members []config.Cluster) Group {
	// Two clusters may be the same machine, and the person may see only the second. So `all` is built anew from cs.
	if name == config.GroupAll {
		members, _ = (&config.Config{Clusters: cs}).Group(name)
		return Group{Name: name, Clusters: members}
	}

	visibleMembers := Clusters(members).among(cs)
	return Group{Name: name, Clusters: visibleMembers, Partial: len(visibleMembers) < len(members)}
}

// AuthorizeMember refuses a request on a group that the person may not make on one of its clusters, req.Cluster. If --reason is missing,
// the refusal says which cluster demands it.
func (rs *Rights) AuthorizeMember(ctx context.Context, by runs.Principal, op model.Operation, req model.Request) error {
	err := rs.Authorize(ctx, by, op, req)
	if refusal, isRefusal := errors.AsType[*model.Refusal](err); isRefusal && refusal.Cause.Code == cause.NoReason {
		return model.NothingStarted(model.Refusal{Text: "the approvers of @" + req.Cluster + " need a reason", Next: refusal.Next})
	}
	return err
}

// ShowsRun reports whether a person who may see the visible clusters may see a run. A run on a group needs access to each of its clusters.
func (rs *Rights) ShowsRun(visible Clusters, r runs.Run) bool {
	if !r.OnGroup() {
		return rs.Shows(visible, r.Request.Cluster)
	}

	for _, member := range r.Members {
		if !rs.showsMember(visible, member) {
			return false
		}
	}
	return true
}

// showsMember reports whether a person who may see the visible clusters may see one member of a run on a group. The member's cluster may
// have been renamed or removed since. Only a person who sees all clusters may see a member that left the config.
func (rs *Rights) showsMember(visible Clusters, member runs.Member) bool {
	cluster, isInConfig := rs.Config.Cluster(member.Cluster)
	if !isInConfig {
		return rs.Shows(visible, AllClusters)
	}
	return visible.Has(cluster.Name)
}
