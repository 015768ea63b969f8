package status

import (
	"strings"

	"alsbot/internal/model"
)

// This file has `nodes` for plain hosts. It makes the same checks as `status`, and has one row for each host.

const flagAllHosts = "all"

var nodesOnHosts = model.Operation{
	Name: "nodes", Alias: "hosts", Shell: []string{"node list"}, Family: family, Effect: model.FixedEffect(model.Read),
	Summary: "list the hosts with their roles, and what they need",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 50, Text: "hosts and what they need"},
	Detail:  "The worst host comes first. The healthy hosts of a large cluster are counted.",
	Example: "nodes @prod",
	Flags:   []model.Flag{{Name: flagAllHosts, Help: "also list the healthy hosts of a large cluster"}},
	Plan:    planHostStatus,
	Judge:   judgeHostList,
}

func judgeHostList(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	rowsOf := func(h hostState) [][]string {
		node, _ := c.Node(h.name)
		state := model.CheckPassed
		switch {
		case h.silent:
			state = "unreachable"
		case h.bad():
			state = "unhealthy"
		}
		return [][]string{{h.name, strings.Join(node.Roles, " "), state}}
	}

	return judgeHosts(c, rs, hostTable{heads: []string{"HOST", "ROLES", "CHECKS"}, rowsOf: rowsOf, listAll: r.Has(flagAllHosts),
		hasRoles: true})
}
