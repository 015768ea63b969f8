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

// DisruptionOf returns what the owners of apps notice of a plan. It leaves out roles whose work other nodes take over.
func DisruptionOf(p model.Plan) Disruption {
	stops := Of(p)
	mode := p.Action().Maintenance
	d := Disruption{Lasts: stops.Last, Stays: p.Action().Roles.OnlyStops() || mode == "on",
		Ends: p.Action().Roles == model.StartsRoles || mode == "off"}
	var clauses []string
	roles, _ := model.GroupByRole(p.Roles)

	for _, role := range roles {
		switch others := slices.Contains(rolesCovered(p), role); {
		case p.Effect != model.Restart || p.Action().Roles == model.AddsRoles:
		case others && role == "dea":
			clauses = append(clauses, "some apps restart")
		case !others && role != "base" && OutageByRole[role] != "":
			clauses = append(clauses, OutageByRole[role])
		}
	}

	if slices.ContainsFunc(p.Steps, func(s model.Step) bool { _, sets := probe.SetsMaintenance(s); return sets }) {
		clauses = append(clauses, "no one can deploy or change apps")
	}

	d.What = strings.Join(prose.Unique(clauses), "; ")
	switch {
	case p.Effect == model.Destroy && len(roles) > 0:
		d.What = "apps are down, and their data is replaced by that of a backup"
	case slices.Contains(clauses, OutageByRole["primary"]):
		d.What = OutageByRole["primary"]
	// The plan restarts something, and can't tell which roles.
	case d.What == "" && !stops.Known:
		d.What = "apps may be interrupted"
	}

	if d.Stays {
		d.Lasts = "That lasts until further notice."
	}
	return d
}

// OutageOfStatus says, as a clause, what the owners of apps notice of the roles that don't run; "" if nothing.
func OutageOfStatus(status kato.Status) string {
	var clauses []string
	for _, node := range status.Nodes(model.AnyRole) {
		for _, role := range status.Roles(node) {
			healthy := func(name string) bool { return status.Of(name, role).Healthy() }
			replaced := slices.Contains(interchangeable, role) && slices.ContainsFunc(status.Nodes(role), healthy)
			if !healthy(node) && !replaced && role != "base" && OutageByRole[role] != "" {
				clauses = append(clauses, OutageByRole[role])
			}
		}
	}

	if slices.Contains(clauses, OutageByRole["primary"]) {
		return OutageByRole["primary"]
	}
	return strings.Join(prose.Unique(clauses), ", and ")
}
