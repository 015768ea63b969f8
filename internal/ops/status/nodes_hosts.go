package status

import (
	"strings"

	"alsbot/internal/model"
)

// This file contains `nodes` for plain hosts. It makes the same checks as `status`, and shows one row for each host.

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

// judgeHostList returns the verdict of `nodes` on plain hosts: a row for each host, with its roles and the result of its checks.
func judgeHostList(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	rowsOf := func(h hostState) [][]string {
		node, _ := c.Node(h.name)
		state := model.CheckPassed
		switch {
		case h.isUnreachable:
			state = "unreachable"
		case h.isFailing():
			state = "unhealthy"
		}
		return [][]string{{h.name, strings.Join(node.Roles, " "), state}}
	}

	return judgeHosts(c, rs, hostTable{heads: []string{"HOST", "ROLES", "CHECKS"}, rowsOf: rowsOf, listAll: r.Has(flagAllHosts),
		hasRoles: true})
}
