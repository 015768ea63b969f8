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

// statusOperation defines `os status` for one kind of cluster. nodeFlags are the flags that choose the nodes on that kind of cluster.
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

// planStatus plans a read of the updates on each chosen node. For a CVE ID, it also searches the installed changelogs.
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

	// Refresh the package lists in any case, because people ask about a CVE when its fix is minutes old.
	reads := readsOf(c, stepRead, names, apt.Proof)
	for i := range reads {
		reads[i].Argv = apt.WithFreshLists(reads[i].Argv)
	}

	return model.NewReadPlan(r, append(reads, searches...)...), nil
}

// judgeStatus returns the answer of `os status`: about a CVE or a package if the request names one, and otherwise about all updates.
// The verdict fails if the updates of a node are unknown.
func judgeStatus(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	names, _ := chosen(r, c) // An unknown node can't occur here, because the plan would have refused it.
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

	var sentences []string
	var rows [][]string
	_, asksForCVE := changelog.ParseCVE(r.Arg(0))
	asksForAll := r.Arg(0) == ""
	switch {
	case asksForCVE:
		sentences, rows = cveStatus(&v, r, c, nodes, rs)
	case asksForAll:
		sentences, rows = reportAllUpdates(&v, r, c, nodes)
	default:
		sentences, rows = reportPackage(&v, r, c, nodes)
	}

	if ended := endedClause(c, nodes); ended != "" && !asksForCVE {
		sentences = append([]string{ended}, sentences...)
		v.Concern = true
	}

	sentences = append(sentences, reportPossibleFixes(&v, r, c, nodes)...)
	if i := slices.IndexFunc(nodes, isUnknown); i >= 0 {
		clause, fix := nodes[i].unknown()
		headline := "Updates are unknown on " + prose.NameOrCount(namesOf(nodes, isUnknown), "node")
		sentences = append([]string{headline, clause}, sentences...)
		v.Outcome = model.Failed
		v.Next = fix.Or(model.ReadOutput)
		v.Report += unknownList(nodes)
	}

	if asksForAll {
		sentences = append(sentences, adviseOnHeld(&v, c, nodes)...)
		sentences = append(sentences, adviseOnRestarts(&v, c, nodes)...)
	}

	// With many hosts, the full report becomes a file, and the message only counts the hosts that are alike.
	if len(nodes) > model.FewHosts && c.IsHosts() {
		v.Sheet = v.Report
		counted := countAlike(rows)
		if asksForAll {
			counted = slices.Insert(counted, 0, statusHeads)
		}
		v.Report = prose.Table(counted) + "The file has each host, and each update.\n"
	}

	v.Summary = strings.Join(sentences, ". ") + "."
	return v
}

// reportAllUpdates writes the answer to `os status` without an argument into a verdict. It returns the sentences for the summary, and
// the rows of the table.
func reportAllUpdates(v *model.Verdict, r model.Request, c model.Cluster, nodes []node) (sentences []string, rows [][]string) {
	sentences, v.Next = describeWaiting(r, c, nodes)
	sentences = append(sentences, oldCodeClauses(c, nodes)...)
	v.Next = v.Next.Or(oldCodeAdvice(r, c, nodes))

	rows = statusRows(c, nodes)
	v.Report = statusTable(rows) + updateLists(c, nodes) + oldCodeList(c, nodes) + rebootList(nodes) + ageList(nodes)
	v.Concern = needsAttention(c, nodes, v.Data.OS)
	return sentences, rows
}

// reportPackage writes the answer to `os status PACKAGE` into a verdict. It returns the sentences for the summary, and the rows of
// the table.
func reportPackage(v *model.Verdict, r model.Request, c model.Cluster, nodes []node) (sentences []string, rows [][]string) {
	name := r.Arg(0)
	sentences, rows, v.Next = packageStatus(r, c, nodes, name)
	sentences = append(sentences, oldCodeClauses(c, nodes)...)
	v.Report = prose.Table(rows) + packageFixes(c, nodes, name)
	v.Concern = needsAttention(c, nodes, v.Data.OS)

	// For a mistyped CVE ID, "not installed" alone would read as if no node were affected.
	if changelog.IsMistypedCVE(name) {
		sentences = slices.Insert(sentences, 0, "`"+name+"` is a malformed CVE ID, so alsbot has only looked for a package of that name")
		v.Concern = true
		v.Next = v.Next.Or(model.HowToTypeACVE)
	}
	return sentences, rows
}

// needsAttention reports whether a node lacks a security update, needs a reboot or runs old code.
func needsAttention(c model.Cluster, nodes []node, reading *model.OSReading) bool {
	if len(oldCodeClauses(c, nodes)) > 0 {
		return true
	}
	return slices.ContainsFunc(reading.Nodes, func(n model.OSNode) bool {
		return n.Security+n.HeldSecurity > 0 || n.Reboot == model.RebootNeeded
	})
}

// maxCountedRows is how many rows of a table fit on a phone.
const maxCountedRows = 8

// countAlike shortens a table by joining the rows that differ only in their first cell, the host. The rarest rows come first. A joined
// row names its hosts if they are at most two, and otherwise counts them. The rows that don't fit end up in one last row, "various".
func countAlike(rows [][]string) (counted [][]string) {
	const separator = "\x00"
	const maxNamedHosts = 2
	var alike groups
	for _, row := range rows {
		alike.add(strings.Join(row[1:], separator), row[0])
	}

	slices.SortStableFunc(alike.texts, func(a, b string) int { return cmp.Compare(len(alike.nodes[a]), len(alike.nodes[b])) })
	var rest []string
	for i, text := range alike.texts {
		hosts := alike.nodes[text]
		// The most common row is always shown, because it says what is normal.
		isMostCommon := i == len(alike.texts)-1
		if i >= maxCountedRows-1 && !isMostCommon {
			rest = append(rest, hosts...)
			continue
		}

		name := prose.Count(len(hosts), "host")
		if len(hosts) <= maxNamedHosts {
			name = strings.Join(hosts, ",")
		}

		counted = append(counted, append([]string{name}, strings.Split(text, separator)...))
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

// endedClause says which nodes have a release that is no longer supported; "" if there are none.
func endedClause(c model.Cluster, nodes []node) string {
	var names, releases []string
	for _, n := range nodes {
		if n.Release.Ended(c.PlannedAt()) {
			names = append(names, n.name())
			releases = append(releases, n.Release.String())
		}
	}
	if len(names) == 0 {
		return ""
	}

	release := releases[0]
	if len(prose.Unique(releases)) > 1 {
		release = "The release"
	}

	clause := release + onNodes(c, names) + " is no longer supported"
	// An overview of several clusters has little space.
	if c.InList {
		return clause
	}
	return clause + ", and gets no new security updates"
}

// onNodes returns a phrase such as " on web1 and web2". In a list of clusters, it returns "" if names contains all nodes, because the row
// already names the cluster.
func onNodes(c model.Cluster, names []string) string {
	if c.InList && len(names) == len(c.Nodes) {
		return ""
	}
	return " on " + prose.NameOrCount(names, "node")
}

// updateNames returns the packages of the updates that meet a condition, and the names of the nodes that have such an update.
// Nodes whose updates are unknown don't count.
func updateNames(nodes []node, meets func(apt.Update) bool) (packages, nodeNames []string) {
	for _, n := range nodes {
		for _, u := range n.Updates {
			if meets(u) && !isUnknown(n) {
				packages = append(packages, u.Name)
				nodeNames = append(nodeNames, n.name())
			}
		}
	}
	return prose.Unique(packages), prose.Unique(nodeNames)
}

// isHeldFix reports whether an update is a security update that is held back.
func isHeldFix(u apt.Update) bool { return u.Security && u.Held != "" }

// describeWaiting says in sentences which updates and reboots are waiting on the nodes that could be read, and what to do first.
// In a list of clusters, it leaves out the other updates if security updates are waiting.
func describeWaiting(r model.Request, c model.Cluster, nodes []node) (sentences []string, next model.Advice) {
	security, nodeNames := updateNames(nodes, isInstallableFix)
	held, _ := updateNames(nodes, isHeldFix)
	other, _ := updateNames(nodes, isOtherUpdate)
	fullyKnown := namesOf(nodes, func(n node) bool {
		mayHideFixes := isUnknown(n) || mayLackUnlistedFixes(n)
		return !mayHideFixes && !n.Release.Ended(c.PlannedAt())
	})

	switch {
	case len(security) > 0:
		sentences = append(sentences, prose.CountIs(len(security), "security update")+" waiting"+onNodes(c, nodeNames)+", for "+
			series(updateSources(nodes, isInstallableFix)))
		next = offerInstall(r, c, nodes, isSecurity)
	case len(held) == 0 && len(fullyKnown) > 0:
		sentences = append(sentences, "No security updates are waiting on "+prose.NameOrCount(fullyKnown, "node"))
	}

	if len(held) > 0 {
		sentences = append(sentences, prose.CountIs(len(held),
			"security update")+" held back, for "+series(updateSources(nodes, isHeldFix)))
	}
	if clause := fixesClause(c, nodes); clause != "" {
		sentences = append(sentences, clause)
	}

	hidesOther := c.InList && len(security) > 0
	if len(other) > 0 && !hidesOther {
		sentences = append(sentences, prose.CountIs(len(other), "other update")+" waiting")
	}
	if clause := unreadClause(c, nodes); clause != "" {
		sentences = append(sentences, clause)
	}

	if names := namesOf(nodes, needsReboot); len(names) > 0 {
		sentences = append(sentences, prose.NameOrCount(names, "node")+agree(names, " needs", " need")+" a reboot")
		next = next.Or(rebootAdvice(r, c, nodes))
	}

	return sentences, next
}

// statusHeads contains only as many columns as fit on a phone. The lists below the table contain the rest.
var statusHeads = []string{"node", "security", "other", "reboot due"}

func statusTable(rows [][]string) string {
	return prose.Table(slices.Concat([][]string{statusHeads}, rows))
}

// statusRows returns a row for each node, with the columns of statusHeads.
func statusRows(c model.Cluster, nodes []node) (rows [][]string) {
	for _, n := range nodes {
		if !n.Described { // Not even the node's need for a reboot was read.
			rows = append(rows, []string{n.name(), "unknown"})
			continue
		}

		counts := n.summary(c).WithSuspectsHeld()
		security := strconv.Itoa(counts.Security)
		other := strconv.Itoa(counts.Other)
		switch {
		case counts.Unknown != "":
			security = "unknown"
			other = "?"
		case counts.Unsupported && counts.Security == 0:
			security = "unsupported"
		case counts.HeldSecurity > 0:
			security += " +" + strconv.Itoa(counts.HeldSecurity) + " held"
		case mayLackUnlistedFixes(n):
			security += " or more"
		}

		rows = append(rows, []string{n.name(), security, other, string(n.Reboot)})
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
		// On a node that was read, a negative age means that the lists were never refreshed.
		case n.Described:
			ages.add("never refreshed", n.name())
		}
	}

	return ages.section("Package lists", len(nodes))
}

// change shows a package with its old and its new version, such as "curl 7.1 → 7.2".
func change(p apt.Package) string { return p.Name + " " + cmp.Or(p.Old, "(new)") + " → " + p.Version }

// section lists the texts under a heading, or returns "" if there are none. A text is followed by its nodes, unless it is true of
// totalNodes nodes, that is, of all.
func (g *groups) section(heading string, totalNodes int) string {
	if len(g.texts) == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteString("\n" + heading + ":\n")
	for _, text := range g.texts {
		where := ""
		if nodes := g.nodes[text]; len(nodes) < totalNodes {
			where = " (" + prose.List(nodes) + ")"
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
		// The node was read, and gave no answer. A node that wasn't read has its own explanation.
		case n.Described && n.Reboot == model.RebootUnknown:
			reasons.add("unknown: /boot can't be read, or it lacks the running kernel and no hook writes reboot-required", n.name())
		}
	}

	return reasons.section("Reboot", len(nodes))
}

// unknownList says for each node why its updates are unknown, if there are several such nodes. The summary contains the first reason.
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

// packageStatus says which version of the named package or source each node has, and which update is waiting for it. It returns the
// sentences for the summary, a row for each node, and the offer to install the update.
func packageStatus(r model.Request, c model.Cluster, nodes []node, name string) (sentences []string, rows [][]string, next model.Advice) {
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

	shownStates := states.texts[:min(len(states.texts), model.MaxProblems)]
	for _, state := range shownStates {
		sentences = append(sentences, name+" on "+prose.NameOrCount(states.nodes[state], "node")+": "+state)
	}

	return sentences, rows, next
}

// packageState says which version of a package a node has, and whether an update is waiting.
func packageState(n node, name string) string {
	installed, isInstalled := n.Installed[name]
	u, waits := n.Update(name)
	kind := "update"
	if u.Security {
		kind = "security update"
	}

	switch {
	case !n.Described: // The node's installed packages weren't read.
		return "unknown"
	case !isInstalled:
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
