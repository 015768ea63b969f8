package access

import (
	"context"
	"fmt"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
)

// SeenByViewersOf returns those of the other clusters that every viewer of a cluster may see too. Only those may be named in the
// cluster's channels.
func (rs *Rights) SeenByViewersOf(ctx context.Context, cluster string, others Clusters) (Clusters, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()

	// MaySee calls this function when it needs the members of user groups. It can't return an error, so the first one is kept here.
	var lookupErr error
	readers := audience.OfClusterWith(rs.Config, cluster, func(ids []string) []string {
		users, err := rs.usersOf(ctx, ids)
		if lookupErr == nil {
			lookupErr = err
		}
		return users
	})

	var visible Clusters
	for _, other := range others {
		maySee := readers.MaySee(other.Name)
		if lookupErr != nil {
			return nil, lookupErr
		}
		if maySee {
			visible = append(visible, other)
		}
	}

	return visible, nil
}

// SeesMoreThan reports whether a person may see a cluster that is hidden in a channel. An answer about all of that person's
// clusters is private then. A failed lookup counts as yes.
func (rs *Rights) SeesMoreThan(ctx context.Context, by runs.Principal, channel string) bool {
	readers := audience.OfChannel(rs.Config, channel)
	isHidden := func(c config.Cluster) bool { return !readers.MaySee(c.Name) }
	if !slices.ContainsFunc(rs.Config.Clusters, isHidden) {
		return false
	}

	visible, err := rs.ClustersWithRole(ctx, by, reply.Viewer)
	return err != nil || slices.ContainsFunc(visible, isHidden)
}

// usersOf returns a list of IDs with the members of each user group in place of that group.
func (rs *Rights) usersOf(ctx context.Context, ids []string) (users []string, err error) {
	for _, id := range ids {
		if !isUserGroup(id) {
			users = append(users, id)
			continue
		}

		members, err := rs.Directory.Members(ctx, id, Cached)
		if err != nil {
			return nil, fmt.Errorf("looking up user group %s: %w", id, err)
		}
		users = append(users, members...)
	}
	return users, nil
}
