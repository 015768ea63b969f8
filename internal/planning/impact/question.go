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

// Question says in one line what a request does, such as "Install dea-fix on @prod". It fills in the template Operation.Asks.
// If there is no template, or a placeholder has no value, the line only names the operation and its target.
func Question(op model.Operation, r model.Request, c model.Cluster, p model.Plan) string {
	values := placeholderValues(op, r, c, p)
	// A procedure that uses a host's backup gets its own line, which names that backup.
	if backup, exists := hostBackupOf(r, c); exists {
		return fmt.Sprintf("Run %s on %s with %s's backup of %s",
			r.Operation, values.Fill("{target}"), backup.Node, c.FormatTime(backup.Taken()))
	}

	placeholders := placeholderPattern.FindAllString(op.Asks, -1)
	lacksValue := slices.ContainsFunc(placeholders, func(name string) bool { return values[name] == nil })
	if op.Asks == "" || lacksValue {
		return "Run " + r.Operation + " on " + values.Fill("{target}")
	}
	return values.Fill(op.Asks)
}

// placeholderValues returns the values for Operation.Asks, the template of a line such as "Install dea-fix on @prod".
// {@} is the cluster, and {target} is the cluster or one of its nodes. {backup} and the name of the first parameter are the argument.
// {KEY} is the plan's fact with that key.
func placeholderValues(op model.Operation, r model.Request, c model.Cluster, p model.Plan) model.Placeholders {
	values := model.Placeholders{"{@}": {"@" + r.Cluster}, "{target}": {"@" + r.Cluster}, "{backup}": {"from " + r.Arg(0)}}
	if len(op.Params) > 0 {
		values["{"+op.Params[0].Name+"}"] = r.Args
	}
	for _, fact := range p.Facts {
		values["{"+fact.StableKey()+"}"] = []string{strings.Replace(fact.Value, NewestKnown, "the newest version", 1)}
	}

	if p.Brief.What != "" {
		values["{what}"] = []string{p.Brief.What}
	}
	if patches := p.FactByKey("patches"); patches.Value != "" {
		values["{patches}"] = []string{prose.NameOrCount(patches.Items(), "patch")}
	}

	values["{roles}"] = []string{"everything"}
	if len(r.Args) > 0 {
		values["{roles}"] = []string{prose.NameOrCount(r.Args, "role")}
	}

	if node := targetNode(r, c, p); node != "" {
		values["{target}"] = []string{node + " of @" + r.Cluster}
	}

	// The argument names a backup by its run, or is the path of an archive that is known by its checksum.
	checksum := p.FactByKey("sha256").Value
	for _, archive := range c.History.Archives {
		isSameFile := r.FromArchive() && archive.SHA256 != "" && archive.SHA256 == checksum
		if archive.Run == r.Arg(0) || isSameFile {
			values["{backup}"] = []string{"@" + archive.Cluster + "'s backup of " + c.FormatTime(archive.Taken())}
		}
	}

	return values
}

// targetNode returns what a sentence calls the one node that a request works on. It returns "" if the request is for the whole cluster.
// The last word of the operation's name gives the scope. This also holds for procedures of the config, such as "drain node".
func targetNode(r model.Request, c model.Cluster, p model.Plan) string {
	node := cmp.Or(r.Flag(model.FlagNode), p.FactByKey("node").Value)
	if node != "" && !strings.HasSuffix(r.Operation, " cluster") {
		return node
	}

	defaultsToCore := !c.IsHosts() && strings.HasSuffix(r.Operation, " node")
	if defaultsToCore || r.Has(probe.FlagOnlyThis) {
		return "the core"
	}
	return ""
}

// hostBackupOf returns the backup that a request for a procedure of the config names by its run ID. The backup must have a file.
// exists is false for any other request, and unless the cluster has plain hosts.
func hostBackupOf(r model.Request, c model.Cluster) (backup backups.Archive, exists bool) {
	isProcedure := r.Definition != ""
	if !isProcedure || !c.IsHosts() {
		return backups.Archive{}, false
	}

	for _, archive := range c.History.Archives {
		if archive.File != "" && slices.Contains(r.Args, archive.Run) {
			return archive, true
		}
	}
	return backups.Archive{}, false
}

var placeholderPattern = regexp.MustCompile(`\{.*?\}`)

// Risk says in one sentence what the worst consequence of a plan is for users.
func Risk(op model.Operation, p model.Plan) string {
	// The plan has its own sentence.
	if p.Brief.Risk != "" {
		return p.Brief.Risk
	}

	impact := Of(p)
	isOnPlainHosts := len(p.Steps) > 0 && model.IsHostName(p.Steps[0].Node)
	switch {
	case p.Effect == model.Destroy, op.Loses != "":
		// Loses is the operation's own description of the data that is lost.
		return cmp.Or(op.Loses, "Overwrites or discards data") + "."
	// Known is false if the plan restarts something without naming roles. On plain hosts, the sentence names hosts instead.
	case !impact.Known && isOnPlainHosts:
		return "May interrupt service on " + prose.NameOrCount(impact.Nodes, "host") + "."
	case !impact.Known:
		return "Stops roles, and the plan can't tell which."
	case len(impact.Stops) == 0:
		return "Stops " + impact.Else + "."
	}

	worst := worstOutage(p, impact.Stops)
	if p.Action().Roles.OnlyStops() {
		return "From then on, " + worst + "."
	}
	return "While this runs, " + worst + "."
}

// worstOutage describes, as a clause, the first and most severe of a plan's outages, such as "no app can be reached". stops must not be
// empty. If that role offers apps a service, such as MySQL, the clause names all such services that stop.
func worstOutage(p model.Plan, stops []model.Outage) string {
	role := stops[0].Role
	clause := cmp.Or(stops[0].For, role+" is down")
	if serviceByRole[role] != "" {
		clause = outageOfServices(lostServices(stops)...)
	}

	servesApps := role == "dea" || role == "router"
	if servesApps && !slices.Contains(rolesCovered(p), role) {
		clause += ": no other " + role + " runs"
	}
	return clause
}

// lostServices returns the services that apps can't use during some outages, each once.
func lostServices(stops []model.Outage) (services []string) {
	for _, outage := range stops {
		if service := serviceByRole[outage.Role]; service != "" {
			services = append(services, service)
		}
	}
	return prose.Unique(services)
}

// Extent says which roles a plan stops, and how long that takes, as in "Restarts router on 2 nodes. One node at a time."
// A plan may have its own text instead, whose further lines may list what the plan changes.
func Extent(p model.Plan) string {
	if p.Brief.Extent != "" {
		return p.Brief.Extent
	}

	var sentences []string
	impact := Of(p)
	if len(impact.Stops) > 0 {
		verb := "Restarts "
		if p.Action().Roles.OnlyStops() {
			verb = "Stops "
		}
		roles, _ := model.GroupByRole(p.Roles)
		nodes := model.NodesOf(p.Roles)
		sentences = append(sentences, verb+prose.NameOrCount(roles, "role")+" on "+prose.NameOrCount(nodes, "node")+".")
	}

	inTurn := p.Action().Roles == model.RestartsRoles && len(impact.Nodes) > 1
	// A DEA is a node that runs apps. If stopping it is the worst outage, people need to know how many others can take its apps.
	if len(impact.Stops) > 0 && impact.Stops[0].Role == "dea" {
		// DEAs that restart in turn take over each other's apps, so the number of untouched DEAs would mislead.
		deasTakeTurns := inTurn && len(impact.Stops[0].Nodes) != 1
		if !deasTakeTurns {
			sentences = append(sentences, fmt.Sprintf("Other DEAs known to run: %d.", otherDEAs(p)))
		}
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
	// Restore is how long a test restore took. It is set if only a backup can undo the plan.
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
func otherDEAs(p model.Plan) (count int) {
	for _, other := range probe.OtherRoles(p.Before, p.Roles) {
		if other.Role == "dea" && p.Before[other.Subject()].Value == "running" {
			count++
		}
	}
	return count
}

// NothingYet explains a request for a later time whose plan has nothing to do at present, such as a start that follows a planned stop.
func NothingYet(r model.Request, p model.Plan) string {
	rolesAre := "The roles are"
	them := "them"
	theyAre := "they are"
	if len(r.Args) == 1 {
		rolesAre = r.Args[0] + " is"
		them = "it"
		theyAre = "it is"
	}

	now := "Nothing to do now: " + p.Nothing
	then := "runs the command if there is something to do"
	switch action := r.Action(); {
	case action.Roles == model.StartsRoles:
		now = rolesAre + " running now"
		then = "starts " + them + " if " + theyAre + " stopped"
	case action.Roles == model.StopsRoles:
		now = rolesAre + " stopped now"
		then = "stops " + them + " if " + theyAre + " running"
	case action.Maintenance == "on":
		now = "Maintenance mode is on now"
		then = "turns it on if it is off"
	case action.Maintenance == "off":
		now = "Maintenance mode is off now"
		then = "turns it off if it is on"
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
