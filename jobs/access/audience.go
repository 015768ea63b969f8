package access

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
)

// SeenByViewersOf returns those of the other clusters that every viewer of a cluster may see too. Only those may be named in the
// cluster's channels.
func (rs *Rights) SeenByViewersOf(ctx context.Context, cluster string, others Clusters) (seen Clusters, err error) {
	ctx, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()

	readers := audience.OfClusterWith(rs.Config, cluster, func(ids []string) []string {
		users, failed := rs.usersOf(ctx, ids)
		err = cmp.Or(err, failed)
		return users
	})

	for _, other := range others {
		if readers.MaySee(other.Name) {
			seen = append(seen, other)
		}
		if err != nil {
			return nil, err
		}
	}

	return seen, nil
}

// SeesMoreThan reports whether a person may see a cluster that is hidden in a channel. An answer about all of that person's
// clusters is private then. A failed lookup counts as yes.
func (rs *Rights) SeesMoreThan(ctx context.Context, by runs.Principal, channel string) bool {
	readers := audience.OfChannel(rs.Config, channel)
	isHidden := func(c config.Cluster) bool { return !readers.MaySee(c.Name) }
	if !slices.ContainsFunc(rs.Config.Clusters, isHidden) {
		return false
	}
	seen, err := rs.ClustersWithRole(ctx, by, reply.Viewer)
	return err != nil || slices.ContainsFunc(seen, isHidden)
}

// usersOf returns a list with the members of each group in place of the group.
func (rs *Rights) usersOf(ctx context.Context, ids []string) (users []string, err error) {
	for _, id := range ids {
		some := []string{id}
		if strings.HasPrefix(id, "S") { // In Slack, the IDs of user groups begin with S.
			if some, err = rs.Directory.Members(ctx, id, Cached); err != nil {
				return nil, fmt.Errorf("looking up user group %s: %w", id, err)
			}
		}
		users = append(users, some...)
	}
	return users, nil
}
