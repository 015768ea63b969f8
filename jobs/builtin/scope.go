package builtin

import (
	"cmp"
	"context"

	"alsbot/internal/model"
	"alsbot/jobs/access"
)

// resolve returns the call's request with the present name of its cluster. If the name is that of a group, resolve moves it from Cluster
// to Group. A name that the person may not see is refused like an unknown one.
func (c call) resolve(ctx context.Context) (req model.Request, err error) {
	req = c.req
	if req.Cluster == "" {
		return req, nil
	}

	group, isGroup, err := c.Rights.ResolveGroup(ctx, c.By, req.Cluster)
	if isGroup || err != nil {
		req.Cluster, req.Group = "", group.Name
		return req, err
	}

	const noChannel = "" // The request names its cluster.
	req.Cluster, err = c.Rights.ResolveCluster(ctx, c.By, req.Cluster, noChannel)
	return req, err
}

// clusters returns the clusters that the call means and the person may see: the named cluster, the members of the named group, or
// else all.
func (c call) clusters(ctx context.Context) (access.Clusters, error) {
	return c.Rights.Meant(ctx, c.By, c.req)
}

// isTypedIn reports whether the command was given in Slack, in a channel. A message in that channel then needs no private copy.
func (c call) isTypedIn(channel string) bool { return channel != "" && channel == c.Origin.Channel }

// named returns the name of the cluster or the group that the call names, or "".
func (c call) named() string { return cmp.Or(c.req.Cluster, c.req.Group) }
