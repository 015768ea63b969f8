package access

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"alsbot/jobs/reply"
)

// SeenByViewersOf returns those of some clusters that everybody may see who may see one cluster. Only those may be named in that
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

// covers reports whether one list of users and groups has everybody on another. It looks groups up only if the lists don't tell.
func (rs *Rights) covers(ctx context.Context, allowed, readers []string) (bool, error) {
	rest := slices.DeleteFunc(slices.Clone(readers), func(id string) bool { return namesUser(allowed, id) })
	if len(rest) == 0 || slices.Contains(rest, "*") {
		return len(rest) == 0, nil
	}
	rest, err := rs.usersOf(ctx, rest)
	if err == nil {
		allowed, err = rs.usersOf(ctx, allowed)
	}
	return err == nil && !slices.ContainsFunc(rest, func(user string) bool { return !slices.Contains(allowed, user) }), err
}

// usersOf returns a list with the members of each group in place of the group.
func (rs *Rights) usersOf(ctx context.Context, ids []string) (users []string, err error) {
	for _, id := range ids {
		some := []string{id}
		if strings.HasPrefix(id, "S") {
			if some, err = rs.Directory.Members(ctx, id, Cached); err != nil {
				return nil, fmt.Errorf("looking up user group %s: %w", id, err)
			}
		}
		users = append(users, some...)
	}
	return users, nil
}
