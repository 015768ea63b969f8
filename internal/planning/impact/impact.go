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

// AddRestart completes a plan that stops or restarts roles of a cluster. It notes which of those roles other nodes take over, so that
// the plan's outage can be described later. It also warns if the roles will load patches of an earlier run when they start.
func AddRestart(p *model.Plan, c model.Cluster, checks model.Results) {
	p.Findings.Add(oldcode.Warnings(c, *p, checks)...)

	// The error is ignored: a plan that depends on the status has already reported it.
	status, _ := probe.ReadStatus(c, checks, probe.RolesID)
	covered := RolesElsewhere(c, p.Action().Roles, p.Roles, status)
	p.Note(factElsewhere, strings.Join(covered, " "))
}

// factElsewhere is the key under which a plan notes the roles whose work other nodes take over.
const factElsewhere = "roles that other nodes go on with"

// rolesCovered returns the stopping roles whose work other nodes take over, as AddRestart noted them.
func rolesCovered(p model.Plan) []string { return strings.Fields(p.Noted(factElsewhere)) }

// Of returns what a plan interrupts: the roles that it stops with the most severe outage first, any other outage, and the nodes that it
// changes. Known is false if the plan restarts something without naming the roles.
func Of(p model.Plan) model.Impact {
	impact := model.Impact{Known: true, Last: p.LastDurationNote(), Else: otherOutage(p)}

	// A plan that only starts or adds roles stops nothing.
	stopsRoles := p.Effect == model.Restart && !p.Action().Roles.OnlyStarts()
	if stopsRoles {
		roles, nodes := model.GroupByRole(p.Roles)
		slices.SortStableFunc(roles, func(a, b string) int { return severityRank(p, a) - severityRank(p, b) })
		for _, role := range roles {
			impact.Stops = append(impact.Stops, model.Outage{Role: role, Nodes: nodes[role], For: OutageOfRole(role, rolesCovered(p))})
		}
		impact.Known = len(roles) > 0
	}

	impact.Nodes = affectedNodes(p)
	return impact
}

// otherOutage describes what a plan interrupts apart from roles, in words that follow "Stops".
// A hook is a command from the config that runs with the plan, and alsbot can't know what it stops.
func otherOutage(p model.Plan) string {
	hasHooks := slices.ContainsFunc(p.Steps, model.Step.OfHook)
	turnsMaintenanceOn := slices.ContainsFunc(p.Steps, func(s model.Step) bool {
		turnsOn, _ := probe.SetsMaintenance(s)
		return turnsOn
	})

	switch {
	case turnsMaintenanceOn && hasHooks:
		return "deployments and all other changes by users, while maintenance mode is on; its hooks may stop more"
	case turnsMaintenanceOn:
		return "deployments and all other changes by users, while maintenance mode is on"
	case hasHooks:
		return "nothing, unless a hook does"
	}

	return "nothing"
}

// severityRank returns the rank of a role that a plan stops. A lower rank is a more severe outage.
func severityRank(p model.Plan, role string) int {
	// The roles in rolesBySeverity have their index as their rank. All others follow in this order.
	unlistedRank := len(rolesBySeverity)
	controllerRank := unlistedRank + 1 // Applications keep running without a controller.
	coveredRank := unlistedRank + 2    // Other nodes take over the role's work.
	baseRank := unlistedRank + 3

	switch {
	case role == "base":
		return baseRank
	// A DEA, which runs apps, keeps its rank even if other nodes take over, because its apps are down until they start there.
	case role != "dea" && slices.Contains(rolesCovered(p), role):
		return coveredRank
	case role == "controller":
		return controllerRank
	}

	if i := slices.Index(rolesBySeverity, role); i >= 0 {
		return i
	}
	return unlistedRank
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

	for _, fact := range p.Facts {
		if fact.Key == "nodes" {
			for _, name := range fact.Items() {
				add(name)
			}
		}
	}

	// A step on the core counts only if roles and facts named no node.
	coreCounts := len(names) == 0
	for _, s := range p.Steps {
		if s.Repeatable { // Such a step only reads.
			continue
		}
		if s.Node != model.Core || coreCounts {
			add(model.NodeName(s.Node))
		}
	}

	return names
}

// OutageOfRole says what stops working if a role stops on some nodes, or "" if that isn't known. elsewhere contains the roles whose
// work other nodes take over. A DEA is a node that runs apps.
func OutageOfRole(role string, elsewhere []string) string {
	switch {
	case !slices.Contains(elsewhere, role):
		return OutageByRole[role]
	case role == "dea":
		return "apps there go down until another DEA has room to start them"
	}
	return "the other nodes with this role must take over"
}

// RolesElsewhere returns the roles whose work another node takes over while the roles in stopping are down, such as a second router.
// DEAs, the nodes that run apps, also count if they restart one after the other, because they take over each other's apps.
func RolesElsewhere(c model.Cluster, action model.RoleAction, stopping []model.RoleOnNode, status kato.Status) (roles []string) {
	for _, role := range interchangeableRoles {
		stoppingNodes := 0
		keepsRunning := false
		for _, node := range c.NodesWithRole(status, role) {
			switch {
			case slices.Contains(stopping, model.RoleOnNode{Role: role, Node: node}):
				stoppingNodes++
			// Without a status, a role that the plan leaves alone is taken to be running.
			case len(status) == 0, status.Of(node, role).Healthy():
				keepsRunning = true
			}
		}

		restartsInTurn := role == "dea" && stoppingNodes > 1 && !action.OnlyStops()
		if keepsRunning || restartsInTurn {
			roles = append(roles, role)
		}
	}

	return roles
}

// interchangeableRoles lists the roles whose work another node with the same role takes over.
var interchangeableRoles = []string{"controller", "router", "load_balancer", "dea"}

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

// serviceByRole names the services that apps use, by the role that offers each.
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

// withServices adds to outages a text for each role that offers a service, and returns the same map.
func withServices(outages map[string]string) map[string]string {
	for role, service := range serviceByRole {
		outages[role] = outageOfServices(service)
	}
	return outages
}

func outageOfServices(services ...string) string {
	return "apps can't reach " + english.WordSeries(services, "or")
}
