package config_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/config"
)

// grouped has two names for one core, a third ALS cluster and plain hosts.
const grouped = minimal + `  - {name: again, core: "10.0.0.10:22", user: u, identity_file: id, known_hosts: k, channel: C0PROD}
  - {name: dev, formerly: test, core: "10.0.1.10:22", user: u, identity_file: id, known_hosts: k, channel: C0PROD}
  - {name: web, kind: hosts, hosts: [{name: web1, address: "10.0.2.1:22"}], user: u, identity_file: id, known_hosts: k, channel: C0PROD}
groups: {platform: [prod, dev], mixed: [dev, web], plain: [web]}
`

const lists = `freezes: [{from: 20 Dec, to: 24 Dec, reason: r, clusters: LIST}]
notify: [{name: pager, url: "https://pager.example/x", clusters: LIST}]
notices: [{channel: C0OWNERS, owners_of: LIST}]
procedures: [{name: look, summary: s, effect: read, clusters: LIST, steps: [{name: a, run: [uptime]}]}]
hooks: [{around: os patch, clusters: LIST, before: [{name: a, run: [uptime]}]}]
`

func TestEveryListOfClustersTakesGroups(t *testing.T) {
	for _, tt := range []struct{ clusters, list, want string }{
		{grouped, "[platform]", "prod dev"},
		{grouped, "[web, platform, mixed, dev]", "prod dev web"},
		{grouped, "[all]", "prod again dev web"},
		{grouped, "[test]", "dev"},
		{strings.Replace(grouped, "name: again", "name: all", 1), "[all]", "all"},
		{strings.Replace(grouped, "formerly: test", "formerly: all", 1), "[all]", "dev"},
	} {
		c := load(t, tt.clusters+strings.ReplaceAll(lists, "LIST", tt.list))
		offered := c.Procedures[0].Clusters
		for _, cluster := range c.Clusters {
			name := cluster.Name
			for key, got := range map[string]bool{
				"freezes":    c.Freezes[0].Covers(name),
				"notify":     len(c.Notified("failed", name)) == 1,
				"owners_of":  len(c.OwnersOf(name)) == 1,
				"procedures": len(offered) == 0 || slices.Contains(offered, name),
				"hooks":      c.Hooks[0].AppliesTo(name),
			} {
				if got != slices.Contains(strings.Fields(tt.want), name) {
					t.Errorf("%s with %s: covers %s: %v", key, tt.list, name, got)
				}
			}
		}
	}
}

func TestAMistakeBehindAGroupKeepsItsPosition(t *testing.T) {
	_, err := config.Load(write(t, grouped+strings.ReplaceAll(lists, "LIST", "[platform, platforn]")), nil)
	if got := strings.Count(fmt.Sprint(err), `[1]: "platforn" isn't configured (did you mean platform?)`); got != 5 {
		t.Errorf("%d of 5 lists are reported: %v", got, err)
	}
}

func TestAProcedureLeavesOutTheMembersOnWhichItCannotRun(t *testing.T) {
	const procedure = "procedures: [{name: look, summary: s, effect: read, clusters: [%s], steps: [{name: a, run: [kato, info]}]}]\n"
	c := load(t, grouped+fmt.Sprintf(procedure, "mixed"))
	if got := c.Procedures[0].Clusters; !slices.Equal(got, []string{"dev"}) {
		t.Errorf("the procedure is offered on %v", got)
	}
	if !strings.Contains(strings.Join(c.Warnings, "\n"), "procedures[0].clusters: leaves out @web") {
		t.Errorf("the warnings are %q", c.Warnings)
	}
	for _, list := range []string{"plain", "mixed, web"} {
		_, err := config.Load(write(t, grouped+fmt.Sprintf(procedure, list)), nil)
		if !strings.Contains(fmt.Sprint(err), "which the hosts of @web don't have") {
			t.Errorf("%s: %v", list, err)
		}
	}
}
