// Package impact says what a plan takes away: which roles stop, who notices, and for how long. Approvers and the owners of apps
// read these texts.
package impact

import (
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/planning/probe"
)

// rolesBySeverity lists the roles whose outage matters most, the most severe first.
var rolesBySeverity = []string{"primary", "router", "load_balancer", "dea", "filesystem", "mysql", "postgresql"}

// AddRestart notes in the plan which of the stopping roles also run on other nodes, which Of needs. It also warns if the roles
// will load patches of an earlier run when they start.
func AddRestart(p *model.Plan, c model.Cluster, seen model.Results) {
	p.Findings.Add(oldcode.Warnings(c, *p, seen)...)
	// The error is ignored: a plan that depends on the status has already reported it.
	status, _ := probe.ReadStatus(c, seen, probe.RolesID)
	p.Note(factElsewhere, strings.Join(RolesElsewhere(c, p.Action().Roles, p.Roles, status), " "))
}

const factElsewhere = "roles that other nodes go on with"

// rolesCovered returns the roles that AddRestart has found on other nodes too.
func rolesCovered(p model.Plan) []string { return strings.Fields(p.Noted(factElsewhere)) }

// Of returns what the plan stops, the most severe outage first.
func Of(p model.Plan) model.Impact {
	i := model.Impact{Known: true, Last: p.LastDurationNote(), Else: otherOutage(p)}
	stopping := p.Effect == model.Restart && !p.Action().Roles.OnlyStarts()
	if stopping {
		roles, nodes := model.GroupByRole(p.Roles)
		slices.SortStableFunc(roles, func(a, b string) int { return severityRank(p, a) - severityRank(p, b) })
		for _, role := range roles {
			i.Stops = append(i.Stops, model.Outage{Role: role, Nodes: nodes[role], For: OutageOfRole(role, rolesCovered(p))})
		}
		i.Known = len(roles) > 0
	}

	i.Nodes = affectedNodes(p)
	return i
}

// otherOutage describes what a plan interrupts apart from roles. alsbot can't know what a hook stops.
func otherOutage(p model.Plan) string {
	hooks := slices.ContainsFunc(p.Steps, model.Step.OfHook)
	maintenance := slices.ContainsFunc(p.Steps, func(s model.Step) bool {
		turnsOn, _ := probe.SetsMaintenance(s)
		return turnsOn
	})

	switch {
	case maintenance && hooks:
		return "deployments and all other changes by users, while maintenance mode is on; its hooks may stop more"
	case maintenance:
		return "deployments and all other changes by users, while maintenance mode is on"
	case hooks:
		return "nothing, unless a hook does"
	}

	return "nothing"
}

// severityRank orders the roles that stop. A lower rank is a more severe outage.
func severityRank(p model.Plan, role string) int {
	i := slices.Index(rolesBySeverity, role)
	switch {
	case role == "base":
		return len(rolesBySeverity) + 3
	// Other nodes take over the role's work.
	case role != "dea" && slices.Contains(rolesCovered(p), role):
		return len(rolesBySeverity) + 2
	// Applications keep running without a controller.
	case role == "controller":
		return len(rolesBySeverity) + 1
	case i < 0:
		return len(rolesBySeverity)
	}

	return i
}

// affectedNodes returns the names of the nodes that a plan changes. The core doesn't count if kato only runs there to reach other
// nodes.
func affectedNodes(p model.Plan) []string {
	names := model.NodesOf(p.Roles)
	add := func(name string) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}

	for _, f := range p.Facts {
		if f.Key == "nodes" {
			for _, name := range f.Items() {
				add(name)
			}
		}
	}

	reached := len(names) > 0
	for _, s := range p.Steps {
		// A Repeatable step only reads. A step on the core counts only if roles and facts have named no node.
		if !s.Repeatable && (!reached || s.Node != model.Core) {
			add(model.NodeName(s.Node))
		}
	}

	return names
}

// OutageOfRole says what stops working if a role stops on some nodes; "" if that
// isn't known.
func OutageOfRole(role string, elsewhere []string) string {
	switch others := slices.Contains(elsewhere, role); {
	case others && role == "dea":
		return "apps there go down until another DEA has room to start them"
	case others:
		return "the other nodes with this role must take over"
	}
	return OutageByRole[role]
}

// RolesElsewhere returns the interchangeable roles that keep running on some node while these pairs stop. DEAs that restart one
// after the other also count, because they take over each other's apps.
func RolesElsewhere(c model.Cluster, action model.RoleAction, pairs []model.RoleOnNode, s kato.Status) (roles []string) {
	for _, role := range interchangeable {
		stopping := 0
		goesOn := slices.ContainsFunc(c.NodesWithRole(s, role), func(node string) bool {
			if slices.Contains(pairs, model.RoleOnNode{Role: role, Node: node}) {
				stopping++
				return false
			}
			// Without a status, a role that the plan leaves alone is taken to be running.
			return len(s) == 0 || s.Of(node, role).Healthy()
		})

		if goesOn || role == "dea" && stopping > 1 && !action.OnlyStops() {
			roles = append(roles, role)
		}
	}

	return roles
}

// interchangeable are the roles whose work another node with the same role takes over.
var interchangeable = []string{"controller", "router", "load_balancer", "dea"}

// OutageByRole says what stops working if no node has a role any more.
var OutageByRole = withServices(map[string]string{
	"base":          "no logs are collected from there",
	"primary":       "the whole cluster is down",
	"controller":    "no one can deploy or change apps; they keep running",
	"router":        "no app can be reached",
	"load_balancer": "no app can be reached",
	"dea":           "all apps are down",
	"harbor":        "apps can't be reached at harbor's ports",
})

// serviceByRole has the services that apps use, by the role that offers each.
var serviceByRole = map[string]string{
	"filesystem": "their files",
	"mysql":      "MySQL",
	"postgresql": "PostgreSQL",
	"mongodb":    "MongoDB",
	"redis":      "Redis",
	"memcached":  "memcached",
	"rabbit":     "RabbitMQ",
	"rabbit3":    "RabbitMQ",
}

// withServices adds the outage of each role that offers a service.
func withServices(outages map[string]string) map[string]string {
	for role, service := range serviceByRole {
		outages[role] = outageOfServices(service)
	}
	return outages
}

func outageOfServices(services ...string) string {
	return "apps can't reach " + english.WordSeries(services, "or")
}
