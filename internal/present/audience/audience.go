// Package audience decides which clusters a message may name. A message may always name the cluster that its requester has chosen,
// by its name or by one of its runs. Any other cluster appears only if all who can read the message may see it. The package is pure.
package audience

import (
	"slices"

	"alsbot/internal/config"
)

// Audience is the people who can read a message.
type Audience struct {
	maySee func(cluster string) bool
}

// MaySee reports whether a message to the audience may name all of some clusters, and quote their commands.
func (a Audience) MaySee(clusters ...string) bool {
	return !slices.ContainsFunc(clusters, func(name string) bool { return !a.maySee(name) })
}

// everybody stands for all members of the workspace in a list of access.
const everybody = "*"

// OfChannel returns the readers of a channel. A cluster that has its own access lists, and that not everybody may see, is hidden
// outside its own channels.
func OfChannel(cfg *config.Config, channel string) Audience {
	return Audience{func(name string) bool {
		c, _ := cfg.Cluster(name)
		hasOwnLists := c.Access.Viewer != nil || c.Access.Operator != nil || c.Access.Approver != nil
		isOwnChannel := channel != "" && (channel == c.Channel || channel == c.Approvals)
		return !hasOwnLists || isOwnChannel || slices.Contains(c.AccessOf(cfg.Access).Viewer, everybody)
	}}
}

// OfCluster returns the viewers of a cluster. It looks up no user group, so a cluster is hidden unless its lists have the same IDs.
func OfCluster(cfg *config.Config, cluster string) Audience {
	return OfClusterWith(cfg, cluster, func(ids []string) []string { return ids })
}

// OfClusterWith is OfCluster with a function that puts their members in the place of user groups. That function is called only if
// comparing the IDs isn't enough.
func OfClusterWith(cfg *config.Config, cluster string, usersOf func(ids []string) []string) Audience {
	readers := Viewers(cfg, cluster)
	return Audience{func(other string) bool {
		allowed := Viewers(cfg, other)
		rest := without(readers, allowed)
		if len(rest) == 0 || slices.Contains(allowed, everybody) {
			return true
		}
		return !slices.Contains(rest, everybody) && len(without(usersOf(rest), usersOf(allowed))) == 0
	}}
}

func without(ids, others []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return slices.Contains(others, id) })
}

// Viewers returns the IDs of the users and groups who may see a cluster.
func Viewers(cfg *config.Config, cluster string) []string {
	a := AccessTo(cfg, cluster)
	return slices.Concat(a.Viewer, a.Operator, a.Approver)
}

// AccessTo returns who may do what on a cluster. Viewers see nothing of a cluster that has left the config, because its own
// restrictions are no longer known.
func AccessTo(cfg *config.Config, cluster string) config.Access {
	if c, ok := cfg.Cluster(cluster); ok {
		return c.AccessOf(cfg.Access)
	}
	general := cfg.Access
	if cluster != "" {
		general.Viewer = nil
	}
	return general
}
