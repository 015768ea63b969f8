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

// grants has the IDs of users and user groups, each with the places that list it.
type grants struct {
	ids    []string
	places map[string][]string
}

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

// grantsOf returns everybody whom a config lists, the approvers first.
func grantsOf(cfg *config.Config) grants {
	g := grants{places: map[string][]string{}}
	addLists := func(key string, list func(config.Access) []string) {
		g.add(key, list(cfg.Access)...)
		for _, cl := range cfg.Clusters {
			g.add(key+" of @"+cl.Name, list(cl.Access)...)
		}
	}

	addLists("access.approver", func(a config.Access) []string { return a.Approver })
	addLists("access.operator", func(a config.Access) []string { return a.Operator })
	for _, p := range cfg.Procedures {
		g.add("`who` of the procedure "+p.Name, p.Who...)
	}

	for _, login := range slices.Sorted(maps.Keys(cfg.Admin.Users)) {
		g.add("admin.users."+login, cfg.Admin.Users[login])
	}

	addLists("access.viewer", func(a config.Access) []string { return a.Viewer })
	return g
}

// checkPeople warns of the listed people whom alsbot would refuse, and returns their IDs. members has the config's user groups.
// Its findings are warnings, because alsbot still works for everybody else.
func (c *Client) checkPeople(ctx context.Context, cfg *config.Config, members map[string][]string) (found []CheckResult, refused []string) {
	const what = "slack people"
	g := grantsOf(cfg)
	users := func() []string { return slices.DeleteFunc(slices.Clone(g.ids), IsGroup) }
	most := max(len(users()), maxChecked)
	for _, id := range slices.Clone(g.ids) {
		g.add("the user group "+id, members[id]...)
	}

	all := users()
	for i, id := range all[:min(most, len(all))] {
		a, err := c.Account(ctx, id)
		switch {
		case err != nil:
			text := fmt.Sprintf("%d of %d not checked: %v", len(all)-i, len(all), err)
			if !IsPermanent(err) {
				text += ". Try again in a minute"
			}
			return append(found, CheckResult{What: what, Warn: true, Text: text}), refused
		case a.Standing == access.NotLookedUp: // checkScopes warns of the missing scope.
			return found, refused
		case !a.Standing.Counts():
			refused = append(refused, id)
			text := fmt.Sprintf("%s, and so has no access. Replace or remove the entry in %s", a.Describe(), prose.Series(g.places[id]))
			found = append(found, CheckResult{What: "slack user " + id, Warn: true, Text: text})
		}
	}

	if good := min(most, len(all)) - len(refused); good > 0 {
		text := prose.Count(good, "full member")
		if len(all) > most {
			text += fmt.Sprintf("; %d more in large user groups weren't looked up", len(all)-most)
		}
		found = append(found, CheckResult{What: what, Text: text})
	}

	return found, refused
}
