// Package audience decides which clusters a message may name. A message may always name the cluster that its requester chose,
// by its name or by one of its runs. Any other cluster appears only if all readers of the message may see it. The package is pure.
package audience

import (
	"slices"

	"alsbot/internal/config"
)

// Audience is the people who can read a message.
type Audience struct {
	maySee func(cluster string) bool
}

// MaySee reports whether a message to the audience may name every one of these clusters, and quote their commands.
func (a Audience) MaySee(clusters ...string) bool {
	for _, cluster := range clusters {
		if !a.maySee(cluster) {
			return false
		}
	}
	return true
}

// everybody stands for all members of the workspace in an access list.
const everybody = "*"

// OfChannel returns the readers of a Slack channel, for deciding which clusters a message there may name. A cluster that has its own
// access lists, and that not everybody may see, is hidden outside its own channels.
func OfChannel(cfg *config.Config, channel string) Audience {
	return Audience{maySee: func(name string) bool {
		c, _ := cfg.Cluster(name)
		hasOwnLists := c.Access.Viewer != nil || c.Access.Operator != nil || c.Access.Approver != nil
		if !hasOwnLists {
			return true
		}

		isOwnChannel := channel != "" && slices.Contains([]string{c.Channel, c.Approvals}, channel)
		isPublic := slices.Contains(c.AccessOf(cfg.Access).Viewer, everybody)
		return isOwnChannel || isPublic
	}}
}

// OfCluster returns the viewers of a cluster. It doesn't look up the members of user groups, so another cluster is hidden from this
// audience unless its access lists contain the same IDs, or everybody.
func OfCluster(cfg *config.Config, cluster string) Audience {
	return OfClusterWith(cfg, cluster, func(ids []string) []string { return ids })
}

// OfClusterWith returns the viewers of a cluster as the readers of a message. The message may name another cluster only if all of them
// may see that one too. usersOf replaces the IDs of Slack user groups by the IDs of their members. It is called only if comparing the
// IDs isn't enough.
func OfClusterWith(cfg *config.Config, cluster string, usersOf func(ids []string) []string) Audience {
	readers := Viewers(cfg, cluster)
	return Audience{maySee: func(other string) bool {
		allowed := Viewers(cfg, other)
		unlistedReaders := without(readers, allowed)
		if len(unlistedReaders) == 0 || slices.Contains(allowed, everybody) {
			return true
		}
		if slices.Contains(unlistedReaders, everybody) {
			return false
		}

		// A reader who isn't listed may still be allowed as a member of a user group.
		unlistedUsers := without(usersOf(unlistedReaders), usersOf(allowed))
		return len(unlistedUsers) == 0
	}}
}

// without returns the ids that aren't in others.
func without(ids, others []string) (remaining []string) {
	for _, id := range ids {
		if !slices.Contains(others, id) {
			remaining = append(remaining, id)
		}
	}
	return remaining
}

// Viewers returns the IDs of the users and groups who may see a cluster.
func Viewers(cfg *config.Config, cluster string) []string {
	access := AccessTo(cfg, cluster)
	return slices.Concat(access.Viewer, access.Operator, access.Approver)
}

// AccessTo returns who may do what on a cluster. For the name "" it returns the general access lists. Viewers see nothing of a cluster
// that was removed from the config, because its own restrictions are no longer known.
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
