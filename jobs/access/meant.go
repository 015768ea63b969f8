package access

import (
	"context"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// Meant returns the clusters that a request is about, as far as a person may see them: its cluster, the members of its group in
// the group's order, or else all clusters. For the group `all`, it also returns clusters that are another name for the same machine,
// because each name has its own records.
func (rs *Rights) Meant(ctx context.Context, by runs.Principal, req model.Request) (Clusters, error) {
	if req.Group == "" || req.Group == config.GroupAll {
		return rs.Visible(ctx, by, req.Cluster)
	}

	group, isVisible, err := rs.ResolveGroup(ctx, by, req.Group)
	if err != nil {
		return nil, err
	}
	if !isVisible {
		return nil, &model.Refusal{Text: "There is no group " + model.Code(req.Group) + " that you can see",
			Next: model.Advise("To see the clusters, type %s", model.Typed("clusters"))}
	}
	return group.Clusters, nil
}
