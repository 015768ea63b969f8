package als

import (
	"slices"
	"strings"

	"alsbot/als/kato"
)

// Impact is what an approver has to know first: what stops, for whom, on which
// nodes, and how long it took last time. It repeats in words what the plan has,
// and binds nothing.
type Impact struct {
	// Stops are the roles that stop or restart. Known is false if roles stop and
	// the plan can't tell which.
	Stops []Outage
	Known bool
	Nodes []string // the nodes that are worked on, in words
	Last  string   // a sentence
	// Else is what stops besides roles, in words; "nothing" if that is all.
	Else string
}

// Outage is a role that stops, and what that means for people.
type Outage struct {
	Role  string
	Nodes []string // in words
	For   string   // what stops working, and for whom; "" if that isn't known
}

// gravest are the roles without which most stops, in this order.
var gravest = []string{"primary", "router", "load_balancer", "dea", "filesystem", "mysql", "postgresql"}

// addRestartImpact notes which of the roles that stop also run on other nodes, which
// Impact needs, and warns of what the roles load when they start.
func addRestartImpact(p *Plan, c Cluster, seen Results) {
	p.Findings.add(loadsCode(c, *p, seen)...)
	status, _ := c.status(seen, probeRoles) // a plan that needs it has said why it can't be read
	p.note(factElsewhere, strings.Join(rolesElsewhere(c, p.roleAction(), p.Roles, status), " "))
}

const factElsewhere = "roles that other nodes go on with"

func (p Plan) elsewhere() []string { return strings.Fields(p.noted(factElsewhere)) }

// impactOf returns what the plan stops, the gravest first.
func impactOf(p Plan) Impact {
	i := Impact{Known: true, Last: lastTimeNote(p), Else: stopsElse(p)}
	stopping := p.Effect == Restart && !p.roleAction().OnlyStarts()
	if stopping {
		roles, nodes := byRole(p.Roles)
		slices.SortStableFunc(roles, func(a, b string) int { return gravity(p, a) - gravity(p, b) })
		for _, role := range roles {
			i.Stops = append(i.Stops, Outage{Role: role, Nodes: nodes[role], For: stopsWithout(role, p.elsewhere())})
		}
		i.Known = len(roles) > 0
	}
	i.Nodes = workedOn(p)
	return i
}

// stopsElse says what a plan that stops no role stops all the same. What hooks stop, only
// the team knows.
func stopsElse(p Plan) string {
	hooks := slices.ContainsFunc(p.Steps, Step.OfHook)
	switch maintenance := slices.ContainsFunc(p.Steps, func(s Step) bool { on, _ := SetsMaintenance(s); return on }); {
	case maintenance && hooks:
		return "deployments and all other changes by users, while maintenance mode is on; its hooks may stop more"
	case maintenance:
		return "deployments and all other changes by users, while maintenance mode is on"
	case hooks:
		return "nothing, unless a hook does"
	}
	return "nothing"
}

// NeedsName reports whether whoever approves a request should type the cluster's
// name: it destroys data, or takes the whole cluster.
func (op Operation) NeedsName(r Request) bool {
	return op.Effect(r) == Destroy && !op.Scratch || op.Wide && len(r.Args) == 0 && !r.Has(flagNode)
}

// About names what a request is about, without how it is done; "" is the whole cluster. It doesn't
// matter which archive an import has.
func About(r Request) string {
	about := append(exportFlags(r), r.Flags[flagNode]...)
	if op, _ := Operations.Find(r.Operation); !op.AnyCluster {
		about = append(about, r.Args...)
	}
	return strings.Join(about, " ")
}

// PartOf names the roles, nodes or contents that a request chooses; "" is the whole
// cluster. How long an operation takes depends on it.
func PartOf(r Request) string {
	part := append(exportFlags(r), r.Flags[flagNode]...)
	if r.Has(flagNoRestart) {
		part = append(part, flagNoRestart)
	}
	if op, ours := Operations.Find(r.Operation); !ours || len(op.Params) > 0 && op.Params[0].Kind == KindRole { // else it is a procedure
		part = append(part, r.Args...)
	}
	slices.Sort(part)
	return strings.Join(part, " ")
}

// gravity orders roles that stop: the lower, the graver.
func gravity(p Plan, role string) int {
	i := slices.Index(gravest, role)
	switch {
	case role == "base":
		return len(gravest) + 3
	case role != "dea" && slices.Contains(p.elsewhere(), role): // others take over
		return len(gravest) + 2
	case role == "controller": // applications keep running
		return len(gravest) + 1
	case i < 0:
		return len(gravest)
	}
	return i
}

// workedOn returns the nodes that the plan names, in words. The core counts
// where it is named, not because kato runs there to reach the others.
func workedOn(p Plan) []string {
	names := nodesOf(p.Roles)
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
		if !s.Repeatable && (!reached || s.Node != Core) {
			add(nodeWords(s.Node))
		}
	}
	return names
}

// lastTimeNote returns the plan's note on how long it took last time, "" if it
// has none.
func lastTimeNote(p Plan) string {
	i := slices.IndexFunc(p.Notes, func(n string) bool {
		return n == neverDone || strings.HasPrefix(n, tookBefore) && strings.HasSuffix(n, tookAfter)
	})
	if i < 0 {
		return ""
	}
	return p.Notes[i]
}

// Items returns the parts of a fact that lists several things, else its value
// alone. Roles are listed with all their nodes: "dea on 10.0.0.12, 10.0.0.13".
func (f Fact) Items() []string {
	if strings.Contains(f.Value, "; ") || strings.HasSuffix(f.Key, "roles") || f.Key == "targets" {
		return strings.Split(f.Value, "; ")
	}
	return strings.Split(f.Value, ", ")
}

// WorstFirst returns the plan's findings, those that stop it first, otherwise
// in their order.
func (p Plan) WorstFirst() []Finding {
	found := slices.Clone(p.Findings)
	slices.SortStableFunc(found, func(a, b Finding) int { return a.Level.weight() - b.Level.weight() })
	return found
}

// Warnings returns what approvers have to know besides the Impact, the worst first.
func (p Plan) Warnings() []Finding {
	return slices.DeleteFunc(p.WorstFirst(), func(f Finding) bool { return f.Stops })
}

// weight sorts levels, the worst first. A level that this version doesn't know
// comes first.
func (l Level) weight() int {
	switch l {
	case Stop:
		return 1
	case Warn:
		return 2
	default:
		return 0
	}
}

// Disruption is what the owners of apps notice of a run.
type Disruption struct {
	What  string // a clause; "" if they notice nothing
	Lasts string // a sentence
	Stays bool   // after the run's end
	Ends  bool   // the run doesn't cause it, but ends it
}

// DisruptionOf returns what the owners of apps notice of a plan. Roles that others stand in for are none of their business.
func DisruptionOf(p Plan) Disruption {
	stops, mode := impactOf(p), lookup(p.Operation).SetsMode
	d := Disruption{Lasts: stops.Last, Stays: p.roleAction().OnlyStops() || mode == "on",
		Ends: p.roleAction() == StartsRoles || mode == "off"}
	var clauses []string
	roles, _ := byRole(p.Roles)
	for _, role := range roles {
		switch others := slices.Contains(p.elsewhere(), role); {
		case p.Effect != Restart || p.roleAction() == AddsRoles:
		case others && role == "dea":
			clauses = append(clauses, "some apps restart")
		case !others && role != "base" && stopsWith[role] != "":
			clauses = append(clauses, stopsWith[role])
		}
	}
	if slices.ContainsFunc(p.Steps, func(s Step) bool { _, sets := SetsMaintenance(s); return sets }) {
		clauses = append(clauses, "no one can deploy or change apps")
	}
	switch d.What = strings.Join(unique(clauses), "; "); {
	case p.Effect == Destroy && len(roles) > 0:
		d.What = "apps are down, and their data is replaced by that of a backup"
	case slices.Contains(clauses, stopsWith["primary"]):
		d.What = stopsWith["primary"]
	case d.What == "" && !stops.Known:
		d.What = "apps may be interrupted"
	}
	if d.Stays {
		d.Lasts = "That lasts until further notice."
	}
	return d
}

// outageOf says, as a clause, what the owners of apps notice of the roles that don't run; "" if nothing.
func outageOf(status kato.Status) string {
	var clauses []string
	for _, node := range status.Nodes("") {
		for _, role := range status.Roles(node) {
			healthy := func(ip string) bool { return status.Of(ip, role).Healthy() }
			replaced := slices.Contains(interchangeable, role) && slices.ContainsFunc(status.Nodes(role), healthy)
			if !healthy(node) && !replaced && role != "base" && stopsWith[role] != "" {
				clauses = append(clauses, stopsWith[role])
			}
		}
	}
	if slices.Contains(clauses, stopsWith["primary"]) {
		return stopsWith["primary"]
	}
	return strings.Join(unique(clauses), ", and ")
}
