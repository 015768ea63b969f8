package als

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"
)

// What approvers read first: what is asked of them, what is at risk, and how far it goes.

// Question says in one line what a request does: "Install dea-fix on @prod". In Operation.Asks, {@} is the cluster, {target} that
// or one of its nodes, {PATH} and {backup} the argument, and {KEY} a fact of the plan.
func Question(r Request, c Cluster, p Plan) string {
	op := lookup(r.Operation)
	w := placeholders{"{@}": {"@" + r.Cluster}, "{target}": {"@" + r.Cluster}, "{PATH}": r.Args, "{backup}": {"from " + r.Arg(0)}}
	for _, f := range p.Facts {
		w["{"+f.StableKey()+"}"] = []string{strings.Replace(f.Value, newestKnown, "the newest version", 1)}
	}
	if names := p.fact("patches"); names.Value != "" {
		w["{patches}"] = []string{few(names.Items(), "patch")}
	}
	if w["{roles}"] = []string{"everything"}; len(r.Args) > 0 {
		w["{roles}"] = []string{few(r.Args, "role")}
	}
	if node := cmp.Or(r.Flag(flagNode), p.fact("node").Value); node != "" && !strings.HasSuffix(r.Operation, " cluster") {
		w["{target}"] = []string{node + " of @" + r.Cluster}
	} else if strings.HasSuffix(r.Operation, " node") || r.Has(flagOnlyThis) {
		w["{target}"] = []string{"the core of @" + r.Cluster}
	}
	for _, a := range c.History.Archives {
		if a.Run == r.Arg(0) || fromArchive(r) && a.SHA256 != "" && a.SHA256 == p.fact("sha256").Value {
			w["{backup}"] = []string{"@" + a.Cluster + "'s backup of " + c.clock(a.Taken())}
		}
	}
	if op.Asks == "" || slices.ContainsFunc(placeholderPattern.FindAllString(op.Asks, -1), func(name string) bool { return w[name] == nil }) {
		return "Run " + r.Operation + " on " + w.fill("{target}")
	}
	return w.fill(op.Asks)
}

var placeholderPattern = regexp.MustCompile(`\{.*?\}`)

// few names up to three things, if that is short, and else counts them.
func few(names []string, noun string) string {
	if named := english.WordSeries(names, "and"); len(names) == 1 || len(names) <= 3 && len(named) <= 60 {
		return named
	}
	return count(len(names), noun)
}

// Risk says what a plan takes away from people.
func Risk(p Plan) string {
	i := impactOf(p)
	switch op := lookup(p.Operation); {
	case p.Effect == Destroy, op.Loses != "":
		return cmp.Or(op.Loses, "Overwrites or discards data") + "."
	case !i.Known:
		return "Stops roles, and the plan can't tell which."
	case len(i.Stops) == 0:
		return "Stops " + i.Else + "."
	}
	const unreachable = "apps can't reach "
	worst := cmp.Or(i.Stops[0].For, i.Stops[0].Role+" is down")
	var services []string
	for _, o := range i.Stops {
		if service, ok := strings.CutPrefix(o.For, unreachable); ok && strings.HasPrefix(worst, unreachable) {
			services = append(services, service)
			worst = unreachable + english.WordSeries(unique(slices.Clone(services)), "or")
		}
	}
	if role := i.Stops[0].Role; (role == "dea" || role == "router") && !slices.Contains(p.elsewhere(), role) {
		worst += ": no other " + role + " runs"
	}
	if p.roleAction().OnlyStops() {
		return "From then on, " + worst + "."
	}
	return "While this runs, " + worst + "."
}

// Extent says which roles a plan stops, and how long that takes.
func Extent(p Plan) string {
	var said []string
	i := impactOf(p)
	if roles, _ := byRole(p.Roles); len(i.Stops) > 0 {
		verb := map[bool]string{true: "Stops ", false: "Restarts "}[p.roleAction().OnlyStops()]
		said = append(said, verb+few(roles, "role")+" on "+few(nodesOf(p.Roles), "node")+".")
	}
	if len(i.Stops) > 0 && i.Stops[0].Role == "dea" {
		said = append(said, fmt.Sprintf("Other DEAs known to run: %d.", otherDEAs(p)))
	}
	if p.roleAction() == RestartsRoles && len(i.Nodes) > 1 {
		said = append(said, "One node at a time.")
	}
	if dea := p.fact(factFirst).Value; dea != "" {
		said = append(said, dea+" goes first, the others only if it is well.")
	}
	if p.Restore == 0 || i.Last != neverDone {
		said = append(said, i.Last)
	}
	if p.Restore > 0 {
		said = append(said, restoreWords(p))
	}
	return strings.TrimSpace(strings.Join(said, " "))
}

// impactLine is Risk and Extent, for a place that names the command itself.
func impactLine(p Plan) string { return strings.TrimSpace(Risk(p) + " " + Extent(p)) }

// otherDEAs counts the running DEAs that a plan leaves alone.
func otherDEAs(p Plan) (n int) {
	for _, on := range otherRoles(p.Before, p.Roles) {
		if on.Role == "dea" && p.Before[on.subject()].Value == "running" {
			n++
		}
	}
	return n
}
