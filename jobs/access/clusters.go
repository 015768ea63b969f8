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
	if c, ok := clusteridentity.Listed(rs.Config, named); ok {
		if err := rs.RequireRole(ctx, by, reply.Viewer, c.Name); !IsHidden(err) {
			return c.Name, err
		}
	}

	here := rs.ClustersOfChannel(channel)
	switch {
	case named != "":
	case len(here) == 1:
		return here[0].Name, nil
	case len(rs.Config.Clusters) == 1:
		return rs.Config.Clusters[0].Name, nil
	}

	seen, err := rs.Visible(ctx, by, AllClusters)
	if err != nil {
		return "", err
	}

	here = slices.DeleteFunc(here, func(c config.Cluster) bool { return !seen.Has(c.Name) })
	return "", ambiguousCluster(named, seen, here, rs.groupsToSuggest(seen, named))
}

// ClustersOfChannel returns the clusters that a channel belongs to.
func (rs *Rights) ClustersOfChannel(channel string) (here Clusters) {
	for _, c := range rs.Config.Clusters {
		if channel != "" && (c.Channel == channel || c.Approvals == channel) {
			here = append(here, c)
		}
	}
	return here
}

// Near returns those of a person's clusters that a channel belongs to. If there is none, it returns all of them.
func (rs *Rights) Near(seen Clusters, channel string) Clusters {
	if here := slices.DeleteFunc(rs.ClustersOfChannel(channel), func(c config.Cluster) bool { return !seen.Has(c.Name) }); len(here) > 0 {
		return here
	}
	return seen
}

// IsHidden reports whether a refusal says that the person may not see a cluster. The caller must then act as if the cluster and its
// runs didn't exist.
func IsHidden(refusal error) bool {
	var no *model.Refusal
	return errors.As(refusal, &no) && no.Cause.Code == cause.Hidden
}

// ambiguousCluster returns the refusal for a command whose cluster is unknown or unclear. here has the clusters of the command's
// channel, and groups has the groups that the person may have meant.
func ambiguousCluster(named string, seen, here Clusters, groups []string) *model.Refusal {
	no := &model.Refusal{Text: "No cluster named"}
	names := seen.Names()
	switch {
	case named != "":
		no.Text = fmt.Sprintf("There is no cluster %s that you can see", model.Code(named))
	case len(here) > 1:
		no.Text = "This channel belongs to several clusters"
		names = here.Names()
	}

	near := prose.DidYouMean("@"+named, slices.Concat(names, groups))
	switch {
	case len(names) == 0:
		no.Next = model.Advise("To see your access, type %s", model.Typed("whoami"))
	case named == "":
		no.Next = model.Advise("Add one of %s", strings.Join(names, ", "))
	case near != "":
		no.Next = model.Advise("%s To see all, type %s", near, model.Typed("clusters"))
	default:
		no.Next = model.Advise("The clusters are %s", strings.Join(names, ", "))
	}

	return no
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

// Names returns the clusters as people type them.
func (cs Clusters) Names() []string {
	var names []string
	for _, c := range cs {
		names = append(names, "@"+c.Name)
	}
	return names
}

// Showing returns Shows as a filter for one person's clusters.
func (rs *Rights) Showing(seen Clusters) func(cluster string) bool {
	return func(cluster string) bool { return rs.Shows(seen, cluster) }
}

// Shows reports whether a person who sees these clusters may see something about a cluster. The cluster "" stands for all clusters,
// and needs access to every one.
func (rs *Rights) Shows(seen Clusters, cluster string) bool {
	if cluster != "" {
		return seen.Has(cluster)
	}
	return len(seen) == len(rs.Config.Clusters)
}

// Catalogue returns the operations without the procedures that exist only on other clusters. If all these clusters consist of
// plain hosts, it returns only their operations.
func (cs Clusters) Catalogue(all model.Catalogue) model.Catalogue {
	if !configured.HaveSources(cs...) {
		all = all.WithoutSources()
	}
	if cs.onlyHosts() {
		all = all.For(model.HostsCluster)
	}
	return slices.DeleteFunc(slices.Clone(all), func(op model.Operation) bool {
		return len(op.Clusters) > 0 && !slices.ContainsFunc(op.Clusters, cs.Has)
	})
}

func (cs Clusters) onlyHosts() bool {
	return len(cs) > 0 && !slices.ContainsFunc(cs, func(c config.Cluster) bool { return !c.IsHosts() })
}

// CommandsFor returns the commands of the cluster that a person means, by name or by channel. If that is unclear, it returns the
// commands of all kinds of cluster that are Near.
func (rs *Rights) CommandsFor(ctx context.Context, by runs.Principal, all model.Catalogue, named, channel string) model.Catalogue {
	if !rs.Config.HasHosts() || (all.IsForHosts() && !configured.HaveSources(rs.Config.Clusters...)) {
		return all
	}
	if g, ok, _ := rs.ResolveGroup(ctx, by, named); ok && g.Clusters.onlyHosts() { // The command reports a failed lookup.
		return all.For(model.HostsCluster)
	}
	if cluster, err := rs.ResolveCluster(ctx, by, named, channel); err == nil {
		return policy.CommandsOn(rs.Config, all, cluster)
	}

	if named != "" { // A group may have clusters of other channels.
		channel = ""
	}
	if seen, err := rs.Visible(ctx, by, AllClusters); err == nil && rs.Near(seen, channel).onlyHosts() {
		return all.For(model.HostsCluster)
	}
	return all
}

// Offered returns a filter for the operations to offer to a person: all of them to an operator of any cluster, and only reads to
// others.
func (rs *Rights) Offered(ctx context.Context, by runs.Principal, seen Clusters) func(model.Operation) bool {
	hasRole := func(role reply.Role) bool {
		return slices.ContainsFunc(seen, func(c config.Cluster) bool {
			ok, err := rs.May(ctx, by, role, c.Name, Cached)
			return ok && err == nil
		})
	}
	isOperator := hasRole(reply.Operator)
	isApprover := !isOperator && hasRole(reply.Approver)

	return func(op model.Operation) bool {
		isRead := op.Effect(model.Request{Operation: op.Name}) == model.Read
		maySee := isApprover || !op.Confidential
		mayRead := isRead && maySee
		return isOperator || mayRead
	}
}
