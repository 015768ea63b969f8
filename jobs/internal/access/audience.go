package access

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"alsbot/jobs/reply"
)

// SeenByViewersOf returns those of the other clusters that every viewer of a cluster may see too. Only those may be named in the
// cluster's channels.
func (rs *Rights) SeenByViewersOf(ctx context.Context, cluster string, others Clusters) (seen Clusters, err error) {
	ctx, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()
	readers := rs.holders(Grant{reply.Viewer, cluster})
	for _, other := range others {
		covered, err := rs.covers(ctx, rs.holders(Grant{reply.Viewer, other.Name}), readers)
		if err != nil {
			return nil, err
		}
		if covered {
			seen = append(seen, other)
		}
	}
	return seen, nil
}

// covers reports whether every reader is allowed. Both lists have IDs of users and user groups. It looks up the members of groups
// only if comparing the IDs isn't enough.
func (rs *Rights) covers(ctx context.Context, allowed, readers []string) (bool, error) {
	rest := slices.DeleteFunc(slices.Clone(readers), func(id string) bool { return namesUser(allowed, id) })
	if len(rest) == 0 {
		return true, nil
	}
	if slices.Contains(rest, "*") { // Everybody is a reader, but not everybody is allowed.
		return false, nil
	}
	restUsers, err := rs.usersOf(ctx, rest)
	if err != nil {
		return false, err
	}
	allowedUsers, err := rs.usersOf(ctx, allowed)
	if err != nil {
		return false, err
	}
	return !slices.ContainsFunc(restUsers, func(user string) bool { return !slices.Contains(allowedUsers, user) }), nil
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
