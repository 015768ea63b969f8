package osupdates

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// Status is `os status`, which lists the updates of each node.
var Status = model.Both(statusOperation(model.NodeFlag(nodeHelp)), statusOperation(model.HostsFlags()))

func statusOperation(nodeFlags []model.Flag) model.Operation {
	return model.Operation{
		Name: "os status", Also: "apt packages", Family: family, Effect: model.FixedEffect(model.Read),
		Survey: true, Overridable: true,
		Summary: "list each node's system updates, and whether it needs a reboot",
		Listing: model.HelpListing{Topic: model.TopicPatch, Rank: 62, Text: "waiting system updates"},
		Detail: "alsbot keeps its own package lists on each node, and refreshes them every ten minutes at most, or for a question about a CVE. " +
			"It never takes apt's lock.\n" +
			"CVE IDs come from the packages' changelogs. One node downloads each new one in the background, for the next reading.\n" +
			"The nodes must run Debian or Ubuntu, and the login user needs sudo without a password.",
		Example: "os status @prod",
		Params: []model.Param{{Name: "PACKAGE", Kind: model.KindPackageOrCVE, Optional: true,
			Help: "show the versions and CVEs of this package or source package; with an ID such as CVE-2026-1234, show where its fix runs"}},
		Flags:      nodeFlags,
		Changelogs: changelogNeeds,
		Plan:       planStatus,
		Judge:      judgeStatus,
	}
}

func planStatus(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
	names, err := chosen(r, c)
	if err != nil {
		return model.NewReadPlan(r), err
	}
	searches, err := searchSteps(r, c, names)
	if err != nil {
		return model.NewReadPlan(r), err
	}

	if _, asksForCVE := changelog.ParseCVE(r.Arg(0)); !asksForCVE {
		return model.NewReadPlan(r, readsOf(c, stepRead, names, apt.Proof, r.Args...)...), nil
	}

	// People ask about a CVE when its fix is minutes old.
	reads := readsOf(c, stepRead, names, apt.Proof)
	for i := range reads {
		reads[i].Argv = apt.WithFreshLists(reads[i].Argv)
	}

	return model.NewReadPlan(r, append(reads, searches...)...), nil
}

func judgeStatus(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	names, _ := chosen(r, c) // The plan has refused an unknown node.
	nodes := readNodes(c, rs, stepRead, names)
	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	v.Data.OS = readingOf(c, nodes, rs, stepRead)
	v.Data.PackageInventory = inventoryOf(c, nodes)
	if clause, fix := misplacedNodes(r, c, nodes); clause != "" {
		v.Outcome = model.Failed
		v.Summary = clause + "."
		v.Next = fix
		return v
	}

	var found []string
	var rows [][]string
	_, asksForCVE := changelog.ParseCVE(r.Arg(0))
	switch {
	case asksForCVE:
		found, rows = cveStatus(&v, r, c, nodes, rs)
	case r.Arg(0) != "":
		found, rows, v.Next = packageStatus(r, c, nodes, r.Arg(0))
		found = append(found, oldCodeClauses(c, nodes)...)
		v.Report = prose.Table(rows) + packageFixes(c, nodes, r.Arg(0))
		v.Concern = needsAttention(c, nodes, v.Data.OS)
		if changelog.IsMistypedCVE(r.Arg(0)) { // "Not installed" alone would read as if no node were affected.
			found = slices.Insert(found, 0, "`"+r.Arg(0)+"` is a malformed CVE ID, so alsbot has only looked for a package of that name")
			v.Concern = true
			v.Next = v.Next.Or(model.HowToTypeACVE)
		}
	default:
		found, v.Next = waiting(r, c, nodes)
		found = append(found, oldCodeClauses(c, nodes)...)
		v.Next = v.Next.Or(oldCodeAdvice(r, c, nodes))
		rows = statusRows(c, nodes)
		v.Report = statusTable(rows) + updateLists(c, nodes) + oldCodeList(c, nodes) + rebootList(nodes) + ageList(nodes)
		v.Concern = needsAttention(c, nodes, v.Data.OS)
	}

	if ended := endedClause(c, nodes); ended != "" && !asksForCVE {
		found = append([]string{ended}, found...)
		v.Concern = true
	}

	found = append(found, withUnknowns(&v, r, c, nodes)...)
	if unknown := namesOf(nodes, isUnknown); len(unknown) > 0 {
		clause, fix := nodes[slices.IndexFunc(nodes, isUnknown)].unknown()
		found = append([]string{"Updates are unknown on " + prose.NameOrCount(unknown, "node"), clause}, found...)
		v.Outcome = model.Failed
		v.Next = fix.Or(model.ReadOutput)
		v.Report += unknownList(nodes)
	}

	if r.Arg(0) == "" {
		found = append(found, adviseOnHeld(&v, c, nodes)...)
		found = append(found, adviseOnRestarts(&v, c, nodes)...)
	}

	if len(nodes) > model.FewHosts && c.IsHosts() {
		v.Sheet = v.Report
		counted := countAlike(rows)
		if r.Arg(0) == "" {
			counted = slices.Insert(counted, 0, statusHeads)
		}
		v.Report = prose.Table(counted) + "The file has each host, and each update.\n"
	}

	v.Summary = strings.Join(found, ". ") + "."
	return v
}

// needsAttention reports whether a node lacks a security update, needs a reboot or runs old code.
func needsAttention(c model.Cluster, nodes []node, reading *model.OSReading) bool {
	return len(oldCodeClauses(c, nodes)) > 0 || slices.ContainsFunc(reading.Nodes, func(n model.OSNode) bool {
		return n.Security+n.HeldSecurity > 0 || n.Reboot == model.RebootNeeded
	})
}

// maxCountedRows is how many rows of a table fit on a phone.
const maxCountedRows = 8

// countAlike joins the rows that differ only in their first cell, the host. The rarest come first, and name their host if it is alone.
func countAlike(rows [][]string) (counted [][]string) {
	const between = "\x00"
	var alike groups
	for _, row := range rows {
		alike.add(strings.Join(row[1:], between), row[0])
	}

	slices.SortStableFunc(alike.texts, func(a, b string) int { return cmp.Compare(len(alike.nodes[a]), len(alike.nodes[b])) })
	var rest []string
	for i, text := range alike.texts {
		hosts := alike.nodes[text]
		// The most common row is always shown, because it says what is normal.
		if i >= maxCountedRows-1 && i < len(alike.texts)-1 {
			rest = append(rest, hosts...)
			continue
		}

		name := prose.Count(len(hosts), "host")
		if len(hosts) <= 2 {
			name = strings.Join(hosts, ",")
		}

		counted = append(counted, append([]string{name}, strings.Split(text, between)...))
	}

	if len(rest) > 0 {
		counted = append(counted, []string{prose.Count(len(rest), "host"), "various"})
	}
	return counted
}

// isUnknown reports whether a node's updates couldn't be determined.
func isUnknown(n node) bool {
	clause, _ := n.unknown()
	return clause != ""
}

func needsReboot(n node) bool { return n.Reboot == model.RebootNeeded }

// endedClause says which nodes have a release that is no longer supported; "" if none has.
func endedClause(c model.Cluster, nodes []node) string {
	ended := func(n node) bool { return n.Release.Ended(c.PlannedAt()) }
	i := slices.IndexFunc(nodes, ended)
	if i < 0 {
		return ""
	}

	same := namesOf(nodes, func(n node) bool { return ended(n) && n.Release.String() == nodes[i].Release.String() })
	release := nodes[i].Release.String()
	all := namesOf(nodes, ended)
	if len(all) > len(same) {
		release = "The release"
	}

	clause := release + onNodes(c, all) + " is no longer supported"
	if c.InList {
		return clause
	}
	return clause + ", and gets no new security updates"
}

// onNodes says on which nodes something is true. In a list of clusters, it returns "" for all nodes, because the row names the cluster.
func onNodes(c model.Cluster, names []string) string {
	if c.InList && len(names) == len(c.Nodes) {
		return ""
	}
	return " on " + prose.NameOrCount(names, "node")
}

// updateNames returns the packages of the updates that meet a condition, and the nodes that have one. Unknown nodes don't count.
func updateNames(nodes []node, meets func(apt.Update) bool) (packages, on []string) {
	for _, n := range nodes {
		for _, u := range n.Updates {
			if meets(u) && !isUnknown(n) {
				packages = append(packages, u.Name)
				on = append(on, n.name())
			}
		}
	}
	return prose.Unique(packages), prose.Unique(on)
}

func isHeldFix(u apt.Update) bool { return u.Security && u.Held != "" }

// waiting says in sentences what is waiting on the nodes that could be read, and what to do first. In a list of clusters, it leaves
// out what is less urgent than the security updates.
func waiting(r model.Request, c model.Cluster, nodes []node) (found []string, next model.Advice) {
	security, on := updateNames(nodes, isInstallableFix)
	held, _ := updateNames(nodes, isHeldFix)
	other, _ := updateNames(nodes, isOtherUpdate)
	fine := namesOf(nodes, func(n node) bool { return !isUnknown(n) && !mayLackUnlistedFixes(n) && !n.Release.Ended(c.PlannedAt()) })

	switch {
	case len(security) > 0:
		found = append(found, prose.CountIs(len(security), "security update")+" waiting"+onNodes(c, on)+", for "+
			series(updateSources(nodes, isInstallableFix)))
		next = offerInstall(r, c, nodes, isSecurity)
	case len(held) == 0 && len(fine) > 0:
		found = append(found, "No security updates are waiting on "+prose.NameOrCount(fine, "node"))
	}

	if len(held) > 0 {
		found = append(found, prose.CountIs(len(held), "security update")+" held back, for "+series(updateSources(nodes, isHeldFix)))
	}
	if clause := fixesClause(c, nodes); clause != "" {
		found = append(found, clause)
	}
	if len(other) > 0 && (!c.InList || len(security) == 0) {
		found = append(found, prose.CountIs(len(other), "other update")+" waiting")
	}
	if clause := unreadClause(c, nodes); clause != "" {
		found = append(found, clause)
	}

	if names := namesOf(nodes, needsReboot); len(names) > 0 {
		found = append(found, prose.NameOrCount(names, "node")+agree(names, " needs", " need")+" a reboot")
		next = next.Or(rebootAdvice(r, c, nodes))
	}

	return found, next
}

// statusHeads has only as many columns as fit on a phone. The lists below the table have the rest.
var statusHeads = []string{"node", "security", "other", "reboot due"}

func statusTable(rows [][]string) string {
	return prose.Table(slices.Concat([][]string{statusHeads}, rows))
}

// statusRows returns a row for each node.
func statusRows(c model.Cluster, nodes []node) (rows [][]string) {
	for _, n := range nodes {
		counted := n.summary(c).WithSuspectsHeld()
		row := []string{n.name(), strconv.Itoa(counted.Security), strconv.Itoa(counted.Other), string(n.Reboot)}
		switch {
		case !n.Described: // Not even the node's need for a reboot was read.
			row = []string{n.name(), "unknown"}
		case counted.Unknown != "":
			row[1], row[2] = "unknown", "?"
		case counted.Unsupported && counted.Security == 0:
			row[1] = "unsupported"
		case counted.HeldSecurity > 0:
			row[1] += " +" + strconv.Itoa(counted.HeldSecurity) + " held"
		case mayLackUnlistedFixes(n):
			row[1] += " or more"
		}

		rows = append(rows, row)
	}

	return rows
}

// ageList says how old the package lists of the nodes are.
func ageList(nodes []node) string {
	var ages groups
	for _, n := range nodes {
		switch {
		case n.ListsAge >= time.Minute:
			ages.add(prose.Duration(n.ListsAge.Truncate(time.Minute))+" old", n.name())
		case n.ListsAge >= 0:
			ages.add("under a minute old", n.name())
		// The node was read, and a negative age then means that there has been no refresh.
		case n.Described:
			ages.add("never refreshed", n.name())
		}
	}

	return ages.section("Package lists", len(nodes))
}

// change shows a package with its versions.
func change(p apt.Package) string { return p.Name + " " + cmp.Or(p.Old, "(new)") + " → " + p.Version }

// section lists the texts under a heading. It names the nodes of a text that isn't true of all nodes.
func (g *groups) section(heading string, all int) string {
	if len(g.texts) == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteString("\n" + heading + ":\n")
	for _, text := range g.texts {
		where := ""
		if on := g.nodes[text]; len(on) < all {
			where = " (" + prose.List(on) + ")"
		}
		b.WriteString("  " + text + where + "\n")
		for _, line := range g.below[text] {
			b.WriteString("    " + line + "\n")
		}
	}

	return b.String()
}

// rebootList gives the reasons for the column "reboot due".
func rebootList(nodes []node) string {
	var reasons groups
	for _, n := range nodes {
		switch {
		case n.RebootFor != "":
			reasons.add("needed for "+n.rebootSources(), n.name())
		case n.Reboot == model.RebootUnknown && n.OldCode.Unknown != "":
			reasons.add("unknown: "+n.OldCode.Unknown, n.name())
		// The node was read, and couldn't tell. A node that wasn't read has its own explanation.
		case n.Described && n.Reboot == model.RebootUnknown:
			reasons.add("unknown: /boot can't be read, or it lacks the running kernel and no hook writes reboot-required", n.name())
		}
	}

	return reasons.section("Reboot", len(nodes))
}

// unknownList says for each node why its updates are unknown, if there are several. The summary has the first reason.
func unknownList(nodes []node) string {
	var reasons []string
	for _, n := range nodes {
		if clause, _ := n.unknown(); clause != "" {
			reasons = append(reasons, clause)
		}
	}
	if len(reasons) < 2 {
		return ""
	}
	return "\nUnknown:\n  " + strings.Join(reasons, "\n  ") + "\n"
}

// packageStatus says which version of one package each node has, and which update is waiting for it.
func packageStatus(r model.Request, c model.Cluster, nodes []node, name string) (found []string, rows [][]string, next model.Advice) {
	var states groups
	var installable []string
	for _, n := range nodes {
		state := packageState(n, n.packageFor(name))
		rows = append(rows, []string{n.name(), state})
		if !isUnknown(n) {
			states.add(state, n.name())
		}
		for _, u := range n.updatesOf(name) {
			if u.Held == "" {
				installable = append(installable, u.Name)
			}
		}
	}

	if len(installable) > 0 {
		isNamed := func(_ node, u apt.Update) bool { return slices.Contains(installable, u.Name) }
		installable = prose.Unique(installable)
		next = offerInstall(r, c, nodes, isNamed, installable...)
	}

	for _, state := range states.texts[:min(len(states.texts), model.MaxProblems)] {
		found = append(found, name+" on "+prose.NameOrCount(states.nodes[state], "node")+": "+state)
	}

	return found, rows, next
}

// packageState says which version of a package a node has, and whether an update is waiting.
func packageState(n node, name string) string {
	installed, has := n.Installed[name]
	u, waits := n.Update(name)
	kind := "update"
	if u.Security {
		kind = "security update"
	}

	switch {
	case !n.Described: // The node's installed packages weren't read.
		return "unknown"
	case !has:
		return "not installed"
	case isUnknown(n):
		return installed.Version + ", updates unknown"
	case !waits:
		return installed.Version + ", no update is waiting"
	case u.Held != "":
		return installed.Version + ", " + kind + " " + u.Version + " is held back: " + u.Held
	}

	return installed.Version + ", " + kind + " " + u.Version + " is waiting"
}
