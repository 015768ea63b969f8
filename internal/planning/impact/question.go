package impact

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// Question says in one line what a request does, such as "Install dea-fix on @prod". It fills in the template Operation.Asks: {@}
// is the cluster, {target} is the cluster or one of its nodes, {backup} and the name of the first parameter are the argument, and
// {KEY} is the plan's fact with that key.
func Question(op model.Operation, r model.Request, c model.Cluster, p model.Plan) string {
	values := model.Placeholders{"{@}": {"@" + r.Cluster}, "{target}": {"@" + r.Cluster}, "{backup}": {"from " + r.Arg(0)}}
	if len(op.Params) > 0 {
		values["{"+op.Params[0].Name+"}"] = r.Args
	}

	for _, f := range p.Facts {
		values["{"+f.StableKey()+"}"] = []string{strings.Replace(f.Value, NewestKnown, "the newest version", 1)}
	}

	if p.Brief.What != "" {
		values["{what}"] = []string{p.Brief.What}
	}
	if names := p.FactByKey("patches"); names.Value != "" {
		values["{patches}"] = []string{prose.NameOrCount(names.Items(), "patch")}
	}

	values["{roles}"] = []string{"everything"}
	if len(r.Args) > 0 {
		values["{roles}"] = []string{prose.NameOrCount(r.Args, "role")}
	}

	// The last word of the name gives the scope. This also holds for procedures of the config, such as "drain node".
	if node := cmp.Or(r.Flag(model.FlagNode), p.FactByKey("node").Value); node != "" && !strings.HasSuffix(r.Operation, " cluster") {
		values["{target}"] = []string{node + " of @" + r.Cluster}
	} else if !c.IsHosts() && strings.HasSuffix(r.Operation, " node") || r.Has(probe.FlagOnlyThis) {
		values["{target}"] = []string{"the core of @" + r.Cluster}
	}

	for _, a := range c.History.Archives {
		if a.Run == r.Arg(0) || r.FromArchive() && a.SHA256 != "" && a.SHA256 == p.FactByKey("sha256").Value {
			values["{backup}"] = []string{"@" + a.Cluster + "'s backup of " + c.FormatTime(a.Taken())}
		}
	}

	if file := slices.IndexFunc(c.History.Archives, func(a backups.Archive) bool {
		return r.Definition != "" && a.File != "" && slices.Contains(r.Args, a.Run)
	}); file >= 0 && c.IsHosts() {
		a := c.History.Archives[file]
		return fmt.Sprintf("Run %s on %s with %s's backup of %s", r.Operation, values.Fill("{target}"), a.Node, c.FormatTime(a.Taken()))
	}

	unfilled := func(name string) bool { return values[name] == nil }
	if op.Asks == "" || slices.ContainsFunc(placeholderPattern.FindAllString(op.Asks, -1), unfilled) {
		return "Run " + r.Operation + " on " + values.Fill("{target}")
	}
	return values.Fill(op.Asks)
}

var placeholderPattern = regexp.MustCompile(`\{.*?\}`)

// Risk says in one sentence what the worst consequence of a plan is for users.
func Risk(op model.Operation, p model.Plan) string {
	if p.Brief.Risk != "" {
		return p.Brief.Risk
	}

	impact := Of(p)
	switch {
	case p.Effect == model.Destroy, op.Loses != "":
		return cmp.Or(op.Loses, "Overwrites or discards data") + "."
	// Known is false if the plan restarts something without naming roles. On plain hosts, the sentence names hosts instead.
	case !impact.Known && len(p.Steps) > 0 && model.IsHostName(p.Steps[0].Node):
		return "May interrupt service on " + prose.NameOrCount(impact.Nodes, "host") + "."
	case !impact.Known:
		return "Stops roles, and the plan can't tell which."
	case len(impact.Stops) == 0:
		return "Stops " + impact.Else + "."
	}

	worst := cmp.Or(impact.Stops[0].For, impact.Stops[0].Role+" is down")
	if serviceByRole[impact.Stops[0].Role] != "" {
		worst = outageOfServices(lostServices(impact.Stops)...)
	}
	if role := impact.Stops[0].Role; (role == "dea" || role == "router") && !slices.Contains(rolesCovered(p), role) {
		worst += ": no other " + role + " runs"
	}

	if p.Action().Roles.OnlyStops() {
		return "From then on, " + worst + "."
	}
	return "While this runs, " + worst + "."
}

// lostServices returns the services that apps can't use during some outages, each once.
func lostServices(stops []model.Outage) (services []string) {
	for _, o := range stops {
		if service := serviceByRole[o.Role]; service != "" {
			services = append(services, service)
		}
	}
	return prose.Unique(services)
}

// Extent says which roles a plan stops, and how long that takes. Further lines may list what the plan changes.
func Extent(p model.Plan) string {
	if p.Brief.Extent != "" {
		return p.Brief.Extent
	}

	var sentences []string
	impact := Of(p)
	if roles, _ := model.GroupByRole(p.Roles); len(impact.Stops) > 0 {
		verb := "Restarts "
		if p.Action().Roles.OnlyStops() {
			verb = "Stops "
		}
		sentences = append(sentences, verb+prose.NameOrCount(roles, "role")+" on "+prose.NameOrCount(model.NodesOf(p.Roles), "node")+".")
	}

	// DEAs that restart in turn take over each other's apps, so the number of untouched DEAs would mislead.
	inTurn := p.Action().Roles == model.RestartsRoles && len(impact.Nodes) > 1
	if len(impact.Stops) > 0 && impact.Stops[0].Role == "dea" && (!inTurn || len(impact.Stops[0].Nodes) == 1) {
		sentences = append(sentences, fmt.Sprintf("Other DEAs known to run: %d.", otherDEAs(p)))
	}
	if inTurn {
		sentences = append(sentences, "One node at a time.")
	}
	if dea := p.FactByKey(FactFirstDEA).Value; dea != "" {
		sentences = append(sentences, dea+" goes first, the others only if it is well.")
	}
	if impact.Last != "" {
		sentences = append(sentences, impact.Last)
	}
	if p.Restore > 0 {
		sentences = append(sentences, RestoreWords(p))
	}

	return strings.TrimSpace(strings.Join(sentences, " "))
}

// Line joins Risk and the first line of Extent, for messages that already show the command.
func Line(op model.Operation, p model.Plan) string {
	extent, _, _ := strings.Cut(Extent(p), "\n")
	return strings.TrimSpace(Risk(op, p) + " " + extent)
}

// otherDEAs counts the running DEAs that a plan leaves alone.
func otherDEAs(p model.Plan) (n int) {
	for _, on := range probe.OtherRoles(p.Before, p.Roles) {
		if on.Role == "dea" && p.Before[on.Subject()].Value == "running" {
			n++
		}
	}
	return n
}

// NothingYet explains a request for later whose plan has nothing to do at present, such as a start behind a planned stop.
func NothingYet(r model.Request, p model.Plan) string {
	now := "Nothing to do now: " + p.Nothing
	then := "runs the command if there is something to do"
	rolesAre := "The roles are"
	them := "them"
	theyAre := "they are"
	if len(r.Args) == 1 {
		rolesAre = r.Args[0] + " is"
		them = "it"
		theyAre = "it is"
	}

	switch action := r.Action(); {
	case action.Roles == model.StartsRoles:
		now, then = rolesAre+" running now", "starts "+them+" if "+theyAre+" stopped"
	case action.Roles == model.StopsRoles:
		now, then = rolesAre+" stopped now", "stops "+them+" if "+theyAre+" running"
	case action.Maintenance == "on":
		now, then = "Maintenance mode is on now", "turns it on if it is off"
	case action.Maintenance == "off":
		now, then = "Maintenance mode is off now", "turns it off if it is on"
	}

	return now + ". alsbot checks again at that time, and " + then + "."
}

// FactFirstDEA is the key of the fact that names the DEA which is changed and checked before the others.
const FactFirstDEA = "first-node"

// RestoreWords says how long the last test restore took.
func RestoreWords(p model.Plan) string {
	return "A restore took " + prose.Duration(p.Restore) + " in rehearsal."
}

// NewestKnown is the target version of an upgrade without --version. Stored plans contain this text, so it must not change.
const NewestKnown = "the newest that kato knows"
