package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/ops/configured"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/clusteridentity"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
)

// ResolveCluster returns the cluster that a command means: the named one, otherwise the channel's, otherwise the only one. A
// refusal names only clusters that the person may see, and doesn't reveal whether another name exists.
func (rs *Rights) ResolveCluster(ctx context.Context, by runs.Principal, named, channel string) (string, error) {
	// A cluster that is hidden from the person gets the same refusal as an unknown name, below.
	if cluster, isListed := clusteridentity.Listed(rs.Config, named); isListed {
		if err := rs.RequireRole(ctx, by, reply.Viewer, cluster.Name); !IsHidden(err) {
			return cluster.Name, err
		}
	}

	ofChannel := rs.ClustersOfChannel(channel)
	if named == "" {
		if len(ofChannel) == 1 {
			return ofChannel[0].Name, nil
		}
		if len(rs.Config.Clusters) == 1 {
			return rs.Config.Clusters[0].Name, nil
		}
	}

	visible, err := rs.Visible(ctx, by, AllClusters)
	if err != nil {
		return "", err
	}
	return "", ambiguousCluster(named, visible, ofChannel.among(visible), rs.groupsToSuggest(visible, named))
}

// ClustersOfChannel returns the clusters that use a channel for their messages or for their approvals.
func (rs *Rights) ClustersOfChannel(channel string) (clusters Clusters) {
	if channel == "" {
		return nil
	}
	for _, c := range rs.Config.Clusters {
		if c.Channel == channel || c.Approvals == channel {
			clusters = append(clusters, c)
		}
	}
	return clusters
}

// Near returns those of a person's visible clusters that use a channel for their messages or approvals. If there is none, it returns all
// visible clusters.
func (rs *Rights) Near(visible Clusters, channel string) Clusters {
	if near := rs.ClustersOfChannel(channel).among(visible); len(near) > 0 {
		return near
	}
	return visible
}

// IsHidden reports whether an error is a refusal because the person may not see a cluster. The caller must then act as if the cluster
// and its runs didn't exist.
func IsHidden(err error) bool {
	refusal, isRefusal := errors.AsType[*model.Refusal](err)
	return isRefusal && refusal.Cause.Code == cause.Hidden
}

// ambiguousCluster returns the refusal for a command whose cluster is unknown or unclear. ofChannel contains the visible clusters of the
// command's channel, and groups contains the groups that the person may have meant.
func ambiguousCluster(named string, visible, ofChannel Clusters, groups []string) *model.Refusal {
	refusal := &model.Refusal{Text: "No cluster named"}
	names := visible.Names()
	switch {
	case named != "":
		refusal.Text = fmt.Sprintf("There is no cluster %s that you can see", model.Code(named))
	case len(ofChannel) > 1:
		refusal.Text = "This channel belongs to several clusters"
		names = ofChannel.Names()
	}

	suggestion := prose.DidYouMean("@"+named, slices.Concat(names, groups))
	switch {
	case len(names) == 0:
		refusal.Next = model.Advise("To see your access, type %s", model.Typed("whoami"))
	case named == "":
		refusal.Next = model.Advise("Add one of %s", strings.Join(names, ", "))
	case suggestion != "":
		refusal.Next = model.Advise("%s To see all, type %s", suggestion, model.Typed("clusters"))
	default:
		refusal.Next = model.Advise("The clusters are %s", strings.Join(names, ", "))
	}

	return refusal
}

// Clusters is a subset of the config's clusters.
type Clusters []config.Cluster

// Has reports whether one of the clusters has this name.
func (cs Clusters) Has(name string) bool {
	for i := range cs { // A config.Cluster is too large to copy.
		if cs[i].Name == name {
			return true
		}
	}
	return false
}

// among returns those of the clusters that others contains too, in their own order.
func (cs Clusters) among(others Clusters) (common Clusters) {
	for i := range cs {
		if others.Has(cs[i].Name) {
			common = append(common, cs[i])
		}
	}
	return common
}

// Names returns the names of the clusters as people type them, with an @.
func (cs Clusters) Names() []string {
	var names []string
	for _, c := range cs {
		names = append(names, "@"+c.Name)
	}
	return names
}

// Showing returns Shows as a filter for a person who may see the visible clusters.
func (rs *Rights) Showing(visible Clusters) func(cluster string) bool {
	return func(cluster string) bool { return rs.Shows(visible, cluster) }
}

// Shows reports whether a person who may see the visible clusters may see something about a cluster. The cluster "" stands for all
// clusters, and needs access to every one.
func (rs *Rights) Shows(visible Clusters, cluster string) bool {
	if cluster != "" {
		return visible.Has(cluster)
	}
	return len(visible) == len(rs.Config.Clusters)
}

// Catalogue returns those of the commands that concern these clusters. It leaves out the config's procedures that exist only on other
// clusters. It leaves out the commands for backups of plain hosts if no cluster has backup sources. If all these clusters consist of plain
// hosts, and none is an ALS cluster, it returns only the commands for plain hosts.
func (cs Clusters) Catalogue(commands model.Catalogue) model.Catalogue {
	if !configured.HaveSources(cs...) {
		commands = commands.WithoutSources()
	}
	if cs.onlyHosts() {
		commands = commands.For(model.HostsCluster)
	}

	available := make(model.Catalogue, 0, len(commands))
	for _, op := range commands {
		if len(op.Clusters) == 0 || slices.ContainsFunc(op.Clusters, cs.Has) {
			available = append(available, op)
		}
	}
	return available
}

// onlyHosts reports whether there are clusters, and all of them consist of plain hosts.
func (cs Clusters) onlyHosts() bool {
	for i := range cs {
		if !cs[i].IsHosts() {
			return false
		}
	}
	return len(cs) > 0
}

// CommandsFor returns the commands of the cluster that a person means, by name or by channel. ALS clusters and plain hosts have different
// commands. If the cluster is unclear, it returns the commands for all kinds of cluster in the channel, or else for all visible ones.
// It ignores failed lookups, because the command itself reports them.
func (rs *Rights) CommandsFor(ctx context.Context, by runs.Principal, commands model.Catalogue, named, channel string) model.Catalogue {
	// In these two cases, all clusters have the same commands.
	if !rs.Config.HasHosts() {
		return commands
	}
	if commands.IsForHosts() && !configured.HaveSources(rs.Config.Clusters...) {
		return commands
	}

	if group, isGroup, _ := rs.ResolveGroup(ctx, by, named); isGroup && group.Clusters.onlyHosts() {
		return commands.For(model.HostsCluster)
	}
	if cluster, err := rs.ResolveCluster(ctx, by, named, channel); err == nil {
		return policy.CommandsOn(rs.Config, commands, cluster)
	}

	if named != "" { // A group may have clusters of other channels.
		channel = ""
	}
	if visible, err := rs.Visible(ctx, by, AllClusters); err == nil && rs.Near(visible, channel).onlyHosts() {
		return commands.For(model.HostsCluster)
	}
	return commands
}

// Offered returns a filter for the commands that help and forms offer to a person. An operator of any visible cluster gets all of them,
// and others get only read-only commands. Among those others, only approvers get the confidential ones, such as logs.
// A failed lookup counts as not having the role.
func (rs *Rights) Offered(ctx context.Context, by runs.Principal, visible Clusters) func(model.Operation) bool {
	hasRole := func(role reply.Role) bool {
		return slices.ContainsFunc(visible, func(c config.Cluster) bool {
			ok, err := rs.May(ctx, by, role, c.Name, Cached)
			return ok && err == nil
		})
	}
	isOperator := hasRole(reply.Operator)
	isApprover := !isOperator && hasRole(reply.Approver)

	return func(op model.Operation) bool {
		isRead := op.Effect(model.Request{Operation: op.Name}) == model.Read
		maySee := isApprover || !op.Confidential
		mayRead := isRead && maySee && !op.ListsFiles
		return isOperator || mayRead
	}
}
