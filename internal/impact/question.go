package impact

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"alsbot/internal/kernel"
	"alsbot/internal/probe"
	"alsbot/internal/prose"
)

// Question says in one line what a request does, such as "Install dea-fix on @prod". It fills in the template Operation.Asks: {@}
// is the cluster, {target} is the cluster or one of its nodes, {PATH} and {backup} are the argument, and {KEY} is the plan's fact
// with that key.
func Question(r kernel.Request, c kernel.Cluster, p kernel.Plan) string {
	op := kernel.Lookup(r.Operation)
	w := kernel.Placeholders{"{@}": {"@" + r.Cluster}, "{target}": {"@" + r.Cluster}, "{PATH}": r.Args, "{backup}": {"from " + r.Arg(0)}}
	for _, f := range p.Facts {
		w["{"+f.StableKey()+"}"] = []string{strings.Replace(f.Value, NewestKnown, "the newest version", 1)}
	}
	if p.Brief.What != "" {
		w["{what}"] = []string{p.Brief.What}
	}
	if names := p.FactByKey("patches"); names.Value != "" {
		w["{patches}"] = []string{prose.NameOrCount(names.Items(), "patch")}
	}
	if w["{roles}"] = []string{"everything"}; len(r.Args) > 0 {
		w["{roles}"] = []string{prose.NameOrCount(r.Args, "role")}
	}
	// The last word of the name gives the scope. This also holds for procedures of the config, such as "drain node".
	if node := cmp.Or(r.Flag(kernel.FlagNode), p.FactByKey("node").Value); node != "" && !strings.HasSuffix(r.Operation, " cluster") {
		w["{target}"] = []string{node + " of @" + r.Cluster}
	} else if !c.IsHosts() && strings.HasSuffix(r.Operation, " node") || r.Has(probe.FlagOnlyThis) {
		w["{target}"] = []string{"the core of @" + r.Cluster}
	}
	for _, a := range c.History.Archives {
		if a.Run == r.Arg(0) || kernel.FromArchive(r) && a.SHA256 != "" && a.SHA256 == p.FactByKey("sha256").Value {
			w["{backup}"] = []string{"@" + a.Cluster + "'s backup of " + c.FormatTime(a.Taken())}
		}
	}
	if op.Asks == "" || slices.ContainsFunc(placeholderPattern.FindAllString(op.Asks, -1), func(name string) bool { return w[name] == nil }) {
		return "Run " + r.Operation + " on " + w.Fill("{target}")
	}
	return w.Fill(op.Asks)
}

var placeholderPattern = regexp.MustCompile(`\{.*?\}`)

// Risk says in one sentence what the worst consequence of a plan is for users.
func Risk(p kernel.Plan) string {
	if p.Brief.Risk != "" {
		return p.Brief.Risk
	}
	i := Of(p)
	switch op := kernel.Lookup(p.Operation); {
	case p.Effect == kernel.Destroy, op.Loses != "":
		return cmp.Or(op.Loses, "Overwrites or discards data") + "."
	case !i.Known && len(p.Steps) > 0 && kernel.IsHostName(p.Steps[0].Node):
		return "May interrupt service on " + prose.NameOrCount(i.Nodes, "host") + "."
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
			worst = unreachable + english.WordSeries(prose.Unique(slices.Clone(services)), "or")
		}
	}
	if role := i.Stops[0].Role; (role == "dea" || role == "router") && !slices.Contains(rolesCovered(p), role) {
		worst += ": no other " + role + " runs"
	}
	if p.RoleAction().OnlyStops() {
		return "From then on, " + worst + "."
	}
	return "While this runs, " + worst + "."
}

// Extent says which roles a plan stops, and how long that takes. Further lines may list what the plan changes.
func Extent(p kernel.Plan) string {
	if p.Brief.Extent != "" {
		return p.Brief.Extent
	}
	var said []string
	i := Of(p)
	if roles, _ := kernel.GroupByRole(p.Roles); len(i.Stops) > 0 {
		verb := map[bool]string{true: "Stops ", false: "Restarts "}[p.RoleAction().OnlyStops()]
		said = append(said, verb+prose.NameOrCount(roles, "role")+" on "+prose.NameOrCount(kernel.NodesOf(p.Roles), "node")+".")
	}
	// DEAs that restart in turn take over each other's apps, so the number of untouched DEAs would mislead.
	inTurn := p.RoleAction() == kernel.RestartsRoles && len(i.Nodes) > 1
	if len(i.Stops) > 0 && i.Stops[0].Role == "dea" && (!inTurn || len(i.Stops[0].Nodes) == 1) {
		said = append(said, fmt.Sprintf("Other DEAs known to run: %d.", otherDEAs(p)))
	}
	if inTurn {
		said = append(said, "One node at a time.")
	}
	if dea := p.FactByKey(FactFirstDEA).Value; dea != "" {
		said = append(said, dea+" goes first, the others only if it is well.")
	}
	if p.Restore == 0 || i.Last != kernel.DurationUnknown {
		said = append(said, i.Last)
	}
	if p.Restore > 0 {
		said = append(said, RestoreWords(p))
	}
	return strings.TrimSpace(strings.Join(said, " "))
}

// Line joins Risk and the first line of Extent, for messages that already show the command.
func Line(p kernel.Plan) string {
	extent, _, _ := strings.Cut(Extent(p), "\n")
	return strings.TrimSpace(Risk(p) + " " + extent)
}

// otherDEAs counts the running DEAs that a plan leaves alone.
func otherDEAs(p kernel.Plan) (n int) {
	for _, on := range probe.OtherRoles(p.Before, p.Roles) {
		if on.Role == "dea" && p.Before[on.Subject()].Value == "running" {
			n++
		}
	}
	return n
}

// NothingYet explains a request for later whose plan has nothing to do at present, such as a start behind a planned stop.
func NothingYet(r kernel.Request, p kernel.Plan) string {
	now, then := "Nothing to do now: "+p.Nothing, "runs the command if there is something to do"
	is, them, are := "The roles are", "them", "they are"
	if len(r.Args) == 1 {
		is, them, are = r.Args[0]+" is", "it", "it is"
	}
	switch op := kernel.Lookup(r.Operation); {
	case op.RoleAction == kernel.StartsRoles:
		now, then = is+" running now", "starts "+them+" if "+are+" stopped"
	case op.RoleAction == kernel.StopsRoles:
		now, then = is+" stopped now", "stops "+them+" if "+are+" running"
	case op.SetsMode == "on":
		now, then = "Maintenance mode is on now", "turns it on if it is off"
	case op.SetsMode == "off":
		now, then = "Maintenance mode is off now", "turns it off if it is on"
	}
	return now + ". alsbot checks again at that time, and " + then + "."
}

// FactFirstDEA is the key of the fact that names the DEA which is changed and checked before the others.
const FactFirstDEA = "first-node"

// RestoreWords says how long the last test restore took.
func RestoreWords(p kernel.Plan) string {
	return "A restore took " + prose.Duration(p.Restore) + " in rehearsal."
}

// NewestKnown is the target version of an upgrade without --version. Stored plans contain this text, so it must not change.
const NewestKnown = "the newest that kato knows"
