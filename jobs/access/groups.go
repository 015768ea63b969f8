package access

import (
	"context"
	"errors"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/runs"
)

// Group is a group of clusters, as one person sees it.
type Group struct {
	Name string
	// Clusters has the members that the person may see, in the group's order.
	Clusters Clusters
	// Partial is true if the config lists further members. It is false for `all`, which means all that the person may see.
	Partial bool
}

// ResolveGroup returns the group with a name. ok is false if the name is a cluster's, if there is no such group, or if the person
// may see none of its clusters. The caller then goes on as with an unknown cluster, which doesn't reveal that the group exists.
func (rs *Rights) ResolveGroup(ctx context.Context, by runs.Principal, name string) (g Group, ok bool, err error) {
	members, ok := rs.Config.Group(name)
	if !ok {
		return Group{}, false, nil
	}
	seen, err := rs.Visible(ctx, by, AllClusters)
	if err != nil {
		return Group{}, false, err
	}
	g = seen.group(name, members)
	return g, len(g.Clusters) > 0, nil
}

// group returns a group as somebody sees it who may see these clusters.
func (cs Clusters) group(name string, members []config.Cluster) Group {
	if name == config.GroupAll { // The person may see a machine only under its second name.
		members, _ = (&config.Config{Clusters: cs}).Group(name)
		return Group{Name: name, Clusters: members}
	}
	listed := len(members)
	members = slices.DeleteFunc(members, func(c config.Cluster) bool { return !cs.Has(c.Name) })
	return Group{Name: name, Clusters: members, Partial: len(members) < listed}
}

// AuthorizeMember is Authorize for one cluster of a group. If a reason is missing, the refusal says which cluster demands it.
func (rs *Rights) AuthorizeMember(ctx context.Context, by runs.Principal, op model.Operation, req model.Request) error {
	err := rs.Authorize(ctx, by, op, req)
	if no, refused := errors.AsType[*model.Refusal](err); refused && no.Cause.Code == cause.NoReason {
		return model.NothingStarted(model.Refusal{Text: "the approvers of @" + req.Cluster + " need a reason", Next: no.Next})
	}
	return err
}

// ShowsRun reports whether a person who sees these clusters may see a run. A run on a group needs access to each of its clusters.
func (rs *Rights) ShowsRun(seen Clusters, r runs.Run) bool {
	if !r.OnGroup() {
		return rs.Shows(seen, r.Request.Cluster)
	}
	return !slices.ContainsFunc(r.Members, func(m runs.Member) bool {
		c, known := rs.Config.Cluster(m.Cluster) // The cluster may have been renamed or removed since.
		// Only a person who sees all clusters may see a member that has left the config.
		return known && !seen.Has(c.Name) || !known && !rs.Shows(seen, AllClusters)
	})
}
