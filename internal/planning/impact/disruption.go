package impact

import (
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// Disruption is what the owners of apps notice of a run.
type Disruption struct {
	What  string // What is a clause that describes the disruption, or "" if there is none.
	Lasts string // Lasts is a sentence that says how long the disruption lasts.
	Stays bool   // Stays is true if the disruption continues after the run.
	Ends  bool   // Ends is true if the run ends a disruption instead of causing one.
}

// DisruptionOf returns what the owners of apps notice of a plan, such as "no app can be reached", and how long that lasts.
// It leaves out roles whose work other nodes take over.
func DisruptionOf(p model.Plan) Disruption {
	impact := Of(p)
	action := p.Action()
	disruption := Disruption{
		What:  describeDisruption(p, impact),
		Lasts: impact.Last,
		Stays: action.Roles.OnlyStops() || action.Maintenance == "on",
		Ends:  action.Roles == model.StartsRoles || action.Maintenance == "off",
	}

	if disruption.Stays {
		disruption.Lasts = "That lasts until further notice."
	}
	return disruption
}

// describeDisruption says, as a clause, what the owners of apps notice of a plan. It returns "" if they notice nothing.
func describeDisruption(p model.Plan, impact model.Impact) string {
	roles, _ := model.GroupByRole(p.Roles)
	if p.Effect == model.Destroy && len(roles) > 0 {
		return "apps are down, and their data is replaced by that of a backup"
	}

	var clauses []string
	if p.Effect == model.Restart && p.Action().Roles != model.AddsRoles {
		clauses = noticedOutages(roles, rolesCovered(p))
	}
	if slices.ContainsFunc(p.Steps, switchesMaintenance) {
		clauses = append(clauses, "no one can deploy or change apps")
	}

	switch {
	// If the whole cluster is down, the other clauses add nothing.
	case slices.Contains(clauses, OutageByRole["primary"]):
		return OutageByRole["primary"]
	// The plan restarts something, and it is unknown which roles.
	case len(clauses) == 0 && !impact.Known:
		return "apps may be interrupted"
	}
	return strings.Join(prose.Unique(clauses), "; ")
}

// noticedOutages returns a clause for each of the stopping roles whose outage the owners of apps notice. covered contains the roles
// whose work other nodes take over.
func noticedOutages(stopping, covered []string) (clauses []string) {
	for _, role := range stopping {
		isCovered := slices.Contains(covered, role)
		switch {
		case isCovered && role == "dea":
			// A DEA is a node that runs apps. If it stops, its apps start again on the other DEAs.
			clauses = append(clauses, "some apps restart")
		case !isCovered && affectsApps(role):
			clauses = append(clauses, OutageByRole[role])
		}
	}
	return clauses
}

// affectsApps reports whether the owners of apps are known to notice if a role runs nowhere. The role base only collects logs.
func affectsApps(role string) bool { return role != "base" && OutageByRole[role] != "" }

// switchesMaintenance reports whether a step turns maintenance mode on or off.
func switchesMaintenance(s model.Step) bool {
	_, switches := probe.SetsMaintenance(s)
	return switches
}

// OutageOfStatus says, as a clause, what the owners of apps notice of the roles that don't run, such as "no app can be reached".
// It returns "" if they notice nothing, for example because another node takes over the work of a router.
func OutageOfStatus(status kato.Status) string {
	var clauses []string
	for _, node := range status.Nodes(model.AnyRole) {
		for _, role := range status.Roles(node) {
			runsOn := func(name string) bool { return status.Of(name, role).Healthy() }
			isCovered := slices.Contains(interchangeableRoles, role) && slices.ContainsFunc(status.Nodes(role), runsOn)
			if !runsOn(node) && !isCovered && affectsApps(role) {
				clauses = append(clauses, OutageByRole[role])
			}
		}
	}

	// If the whole cluster is down, the other clauses add nothing.
	if slices.Contains(clauses, OutageByRole["primary"]) {
		return OutageByRole["primary"]
	}
	return strings.Join(prose.Unique(clauses), ", and ")
}
