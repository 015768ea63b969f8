package slackapi

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
)

// maxChecked is how many people a check looks up, unless the config itself lists more. The running bot shares Slack's rate limit.
const maxChecked = 40

// grants contains the IDs of users and user groups, in order, each with the places in the config that list it.
type grants struct {
	ids    []string
	places map[string][]string
}

// add records that a place in the config, such as "access.approver", lists these IDs of users or user groups. It skips "*", which stands
// for everybody.
func (g *grants) add(place string, ids ...string) {
	for _, id := range ids {
		if id == "*" || slices.Contains(g.places[id], place) {
			continue
		}
		if g.places[id] == nil {
			g.ids = append(g.ids, id)
		}
		g.places[id] = append(g.places[id], place)
	}
}

// users returns the IDs that aren't those of user groups, in order.
func (g *grants) users() []string {
	var users []string
	for _, id := range g.ids {
		if !IsGroup(id) {
			users = append(users, id)
		}
	}
	return users
}

// grantsOf returns the IDs of all users and user groups to which a config gives rights, the approvers first. Each comes with the keys
// that list it, so that a warning can say which entry to correct.
func grantsOf(cfg *config.Config) grants {
	g := grants{places: map[string][]string{}}
	addLists := func(key string, list func(config.Access) []string) {
		g.add(key, list(cfg.Access)...)
		for _, cluster := range cfg.Clusters {
			g.add(key+" of @"+cluster.Name, list(cluster.Access)...)
		}
	}

	addLists("access.approver", func(a config.Access) []string { return a.Approver })
	addLists("access.operator", func(a config.Access) []string { return a.Operator })
	for _, procedure := range cfg.Procedures {
		g.add("`who` of the procedure "+procedure.Name, procedure.Who...)
	}

	for _, login := range slices.Sorted(maps.Keys(cfg.Admin.Users)) {
		g.add("admin.users."+login, cfg.Admin.Users[login])
	}

	addLists("access.viewer", func(a config.Access) []string { return a.Viewer })
	return g
}

// checkPeople looks up the people to whom the config gives rights. It warns of those whom alsbot would refuse, such as guests and
// deactivated accounts, and returns their IDs. members contains the users of the config's user groups. The results are only warnings,
// because alsbot still works for everybody else.
func (c *Client) checkPeople(
	ctx context.Context, cfg *config.Config, members map[string][]string,
) (results []CheckResult, refused []string) {
	const what = "slack people"
	granted := grantsOf(cfg)
	limit := max(len(granted.users()), maxChecked)

	// The members of groups come last, so that the limit leaves out none of the users whom the config itself lists.
	for _, id := range slices.Clone(granted.ids) {
		granted.add("the user group "+id, members[id]...)
	}

	users := granted.users()
	toCheck := users[:min(limit, len(users))]
	for i, id := range toCheck {
		account, err := c.Account(ctx, id)
		switch {
		case err != nil:
			text := fmt.Sprintf("%d of %d not checked: %v", len(users)-i, len(users), err)
			if !IsPermanent(err) {
				text += ". Try again in a minute"
			}
			return append(results, CheckResult{What: what, Warn: true, Text: text}), refused
		case account.Membership == access.NotLookedUp: // checkScopes warns of the missing scope.
			return results, refused
		case !account.Membership.Counts():
			refused = append(refused, id)
			text := fmt.Sprintf("%s, and so has no access. Replace or remove the entry in %s", account.Describe(),
				prose.Series(granted.places[id]))
			results = append(results, CheckResult{What: "slack user " + id, Warn: true, Text: text})
		}
	}

	if fullMembers := len(toCheck) - len(refused); fullMembers > 0 {
		text := prose.Count(fullMembers, "full member")
		if len(users) > limit {
			text += fmt.Sprintf("; %d more in large user groups weren't looked up", len(users)-limit)
		}
		results = append(results, CheckResult{What: what, Text: text})
	}

	return results, refused
}
