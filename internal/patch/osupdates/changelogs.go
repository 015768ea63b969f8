package osupdates

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file adds to a node's updates what their changelogs name. An update that names a CVE is a security update.

// maxOrderNodes is the highest number of nodes that an order lists as able to download its changelog.
const maxOrderNodes = 5

// changelogNeeds says which changelogs alsbot must download to learn the CVEs of the updates in the results. Each download (an order)
// is for the part of a changelog between the installed version and the new version (a span). Nodes with the same update share it.
func changelogNeeds(r model.Request, c model.Cluster, rs model.Results) (needs changelog.Needs) {
	if c.OS.NoChangelogs {
		return needs
	}

	_, asksForCVE := changelog.ParseCVE(r.Arg(0))
	orderIndex := map[changelog.Span]int{}
	for _, res := range rs {
		if res.Key != stepRead.Key && res.Key != stepAfter.Key {
			continue
		}

		reading := apt.ReadUpdates(res)
		// The first plan of `os patch` waits briefly for the changelogs, because a CVE in one makes its update a security update.
		// Later plans keep the first plan's versions.
		isFirstPatchPlan := r.Operation == patchName && res.Key == stepRead.Key
		needs.Wait = asksForCVE || isFirstPatchPlan

		for _, p := range changedPackages(reading) {
			span := reading.SpanOf(p)
			if _, known := orderIndex[span]; !known {
				orderIndex[span] = len(needs.Orders)
				needs.Orders = append(needs.Orders, changelog.Ordering{Span: span, Old: p.Old, Nodes: []string{res.Node}})
			}

			addToOrder(&needs.Orders[orderIndex[span]], res.Node, p)
		}
	}

	return needs
}

// addToOrder notes in the order to download a changelog that a node can get that changelog with package p. Only the packages of the
// order's first node are listed.
func addToOrder(order *changelog.Ordering, stepNode string, p apt.Package) {
	version := p.Name + "=" + p.Version
	if order.Nodes[0] == stepNode && !slices.Contains(order.Packages, version) {
		order.Packages = append(order.Packages, version)
	}
	if len(order.Nodes) < maxOrderNodes && !slices.Contains(order.Nodes, stepNode) {
		order.Nodes = append(order.Nodes, stepNode)
	}
}

// changedPackages returns the installed packages that would get a newer version. It reads both the updates and apt's plan, because
// with --like, the plan contains other versions than the updates.
func changedPackages(reading apt.Output) (packages []apt.Package) {
	for _, u := range reading.Updates {
		if u.Held == "" || apt.CompareVersions(u.Version, u.Old) > 0 { // A pin may hold a package at an older version.
			packages = append(packages, u.Package)
		}
	}

	for _, p := range reading.Plan {
		if !p.New {
			packages = append(packages, p)
		}
	}

	return packages
}

// fixesOf returns the CVEs and dates that the changelog of a package's update names.
func (n node) fixesOf(c model.Cluster, p apt.Package) changelog.Fixes {
	return c.History.Changelogs[n.SpanOf(p)]
}

// sourceOf returns the name under which an update is grouped.
func (n node) sourceOf(p apt.Package) string { return changelog.NameOf(n.SpanOf(p).Source) }

// withChangelogs returns the node with its updates classified by their changelogs: an update that names a CVE is a security update.
// It also sets n.fixes for the machine's record, and n.clocks, which says since when each fix has been waiting.
func (n node) withChangelogs(c model.Cluster) node {
	n.changelogs = c.History.Changelogs
	n.fixes = machine.FixReading{Stale: n.StaleSources()}

	for i := range n.Updates {
		u := &n.Updates[i]
		fixes := n.fixesOf(c, u.Package)
		u.Security = u.Security || len(fixes.CVEs) > 0

		if isUnsorted(*u) && !u.Security {
			n.fixes.Unrated = append(n.fixes.Unrated, machine.Unrated{Package: u.Name, From: u.Old, Version: u.Version,
				Source: n.sourceOf(u.Package), Archive: u.Unsorted})
		}
		if fixes.IsConclusive() {
			u.Unsorted = ""
		}
		if !c.OS.NoChangelogs && !fixes.IsConclusive() {
			n.notePending(*u)
		}

		if u.Security {
			n.fixes.Waiting = append(n.fixes.Waiting, machine.Fix{Source: n.sourceOf(u.Package), Since: fixes.Since, Rules: fixes.Rules,
				From: n.SpanOf(u.Package).From, Held: u.Held != "", Packages: u.Name})
		}
	}

	n.clocks = machine.Clocks(c.History.Clocks[c.StepNode(n.listedName)], n.fixes, c.PlannedAt())
	return n
}

// notePending remembers an update whose changelog doesn't show yet whether it is a security update, for example because it isn't
// downloaded. The changelog then counts as soon as it arrives. Updates that differ only in their package share one entry.
func (n *node) notePending(u apt.Update) {
	entry := machine.Pending{Span: n.SpanOf(u.Package), Security: u.Security, Held: u.Held != "", Suspect: u.Suspect, Unsorted: u.Unsorted}
	i := slices.IndexFunc(n.fixes.Pending, func(p machine.Pending) bool {
		sameRating := p.Security == entry.Security && p.Unsorted == entry.Unsorted
		sameHold := p.Held == entry.Held && p.Suspect == entry.Suspect
		return p.Span == entry.Span && sameRating && sameHold
	})
	if i < 0 {
		i = len(n.fixes.Pending)
		n.fixes.Pending = append(n.fixes.Pending, entry)
	}
	n.fixes.Pending[i].Packages = append(n.fixes.Pending[i].Packages, u.Name)
}

// clockOf returns since when the node has been waiting for the fix of a source. ok is false if no fix of that source is waiting.
func (n node) clockOf(source string) (clock machine.Fix, ok bool) {
	i := slices.IndexFunc(n.clocks, func(fix machine.Fix) bool { return fix.Source == source })
	if i < 0 {
		return clock, false
	}
	return n.clocks[i], true
}

// wantsSecurityUpdates reports whether a request of `os patch` is for the security updates.
func wantsSecurityUpdates(r model.Request, c model.Cluster) bool {
	return len(r.Args) == 0 && !r.Has(flagAll) && c.Like == nil
}

// replan returns the second round of probes that `os patch` needs for its plan, once apt's first answers and the changelogs are known.
// apt is asked again on a node if:
//   - apt left out an update that is a security update only because of its changelog,
//   - packages must be held back there, because their installation would take a service down,
//   - the request has --tested-on, or
//   - the request names a CVE whose fix waits on the node. The other nodes search their installed changelogs for the ID.
func replan(r model.Request, c model.Cluster, rs model.Results) (steps []model.Step) {
	// A run that was planned before keeps its versions, and can only drop some.
	if w, bound := boundWork(c); bound {
		return narrowAgain(c, w, rs)
	}

	prechecked := roll.ReadPrecheck(c, rs)
	results := resultsOf(rs, stepRead)
	for _, name := range c.NodeNames() {
		n := node{Output: apt.ReadUpdates(results[c.StepNode(name)]), changelogs: c.History.Changelogs}
		ids := cvesOf(r)
		if len(ids) > 0 && n.Listed && !n.waitsFor(ids[0]) {
			steps = append(steps, probes(c, stepSearch, []string{name}, apt.SearchCommand(ids[0]))...)
		}

		var securityByChangelog []string
		if wantsSecurityUpdates(r, c) {
			securityByChangelog = n.securityByChangelog(c)
		}

		held := heldPackages(prechecked[name].RestartRisks)
		changesSelection := len(securityByChangelog) > 0 || len(held) > 0
		followsTest := c.Tested != nil && n.Listed
		if changesSelection || followsTest || slices.ContainsFunc(ids, n.waitsFor) {
			steps = append(steps, planningRead(r, c, name, held, securityByChangelog, &n)...)
		}
	}

	return steps
}

// securityByChangelog returns the installable updates that apt doesn't mark as security updates, but whose changelogs name a CVE.
// Each is written NAME=VERSION.
func (n node) securityByChangelog(c model.Cluster) (versions []string) {
	for _, u := range n.Updates {
		// Held is the reason why an update is held back.
		if u.Security || u.Held != "" {
			continue
		}
		if len(n.fixesOf(c, u.Package).CVEs) > 0 {
			versions = append(versions, u.Name+"="+u.Version)
		}
	}
	return versions
}

// unreadSources returns the sources of the updates that meet a condition, and whose changelogs are unknown. It returns none if the
// cluster doesn't read changelogs.
func unreadSources(c model.Cluster, nodes []node, meets func(apt.Update) bool) (sources []string) {
	if c.OS.NoChangelogs {
		return nil
	}

	for _, n := range nodes {
		for _, u := range n.Updates {
			if meets(u) && !n.fixesOf(c, u.Package).IsKnown() {
				sources = append(sources, n.sourceOf(u.Package))
			}
		}
	}
	return prose.Unique(sources)
}

// isOtherUpdate reports whether an update can be installed, and is no security update as far as alsbot knows.
func isOtherUpdate(u apt.Update) bool { return !u.Security && u.Held == "" && !isUnsorted(u) }

// unreadClause says which other updates may be security updates, because their changelogs are unknown; "" if there are none.
func unreadClause(c model.Cluster, nodes []node) string {
	sources := unreadSources(c, nodes, isOtherUpdate)
	if len(sources) == 0 {
		return ""
	}

	awaitsChangelog := func(n node) bool {
		return slices.ContainsFunc(n.Updates, func(u apt.Update) bool {
			// Read is the time of the last attempt to read the changelog.
			return isOtherUpdate(u) && n.fixesOf(c, u.Package).Read.IsZero()
		})
	}

	state := " couldn't be read"
	if slices.ContainsFunc(nodes, awaitsChangelog) {
		state = agree(sources, " isn't", " aren't") + " read yet"
	}

	return "The " + agree(sources, "changelog", "changelogs") + " of " + prose.UpToThree(sources) + state + ", and may name CVEs"
}

// fixesClause sums up the waiting security updates for `os status`: how many CVEs their changelogs name, and which fix has waited
// longest. It returns "" if neither is known. An overview of several clusters (c.InList) leaves the CVEs out.
func fixesClause(c model.Cluster, nodes []node) string {
	var cveLists [][]string
	var oldest machine.Fix
	total := changelog.Fixes{}
	counted := map[changelog.Span]bool{}

	for _, n := range nodes {
		for _, u := range n.Updates {
			if span := n.SpanOf(u.Package); u.Security && !counted[span] {
				counted[span] = true
				fixes := c.History.Changelogs[span]
				cveLists = append(cveLists, fixes.CVEs)
				total.Partial = total.Partial || fixes.Partial || !fixes.IsKnown()
			}
		}

		// n.clocks says since when each fix has been waiting on the node, the oldest first.
		if len(n.clocks) == 0 || isUnknown(n) {
			continue
		}
		if oldestOfNode := n.clocks[0]; oldest.Source == "" || oldestOfNode.Since.Before(oldest.Since) {
			oldest = oldestOfNode
		}
	}

	var clauses []string
	total.CVEs = changelog.Union(cveLists...)
	if len(total.CVEs) > 0 && !c.InList {
		clauses = append(clauses, "The changelogs name "+total.Listed(0))
	}
	if days := oldest.Days(c.PlannedAt()); oldest.Source != "" && days > 0 {
		clauses = append(clauses, "The fix for "+oldest.Source+" has waited "+machine.DaysInWords(days))
	}

	return strings.Join(clauses, ". ")
}

// plannedUpdates returns the packages of w in the compact form that a plan stores: each package once, and one group for the nodes that
// get the same packages. nodes is nil for a plan of an earlier release of alsbot, which contains only the new versions.
func plannedUpdates(c model.Cluster, w work, nodes []node) *changelog.Planned {
	nodeByName := map[string]node{}
	for _, n := range nodes {
		nodeByName[n.listedName] = n
	}

	planned := &changelog.Planned{}
	packageIndex := map[changelog.Package]int{}
	groupIndex := map[string]int{}
	sources := sourceList{index: map[[2]string]int{}, counted: map[changelog.Span]bool{}}

	for _, name := range w.nodes(c) {
		var indexes []int
		var groupKey []byte
		for _, p := range w[name] {
			pkg := changelog.Package{Name: p.Name, Old: p.Old, New: p.Version}
			if p.Old != "" {
				pkg.Span = nodeByName[name].SpanOf(p)
			}

			if _, known := packageIndex[pkg]; !known {
				packageIndex[pkg] = len(planned.Packages)
				planned.Packages = append(planned.Packages, pkg)
			}

			indexes = append(indexes, packageIndex[pkg])
			groupKey = strconv.AppendInt(groupKey, int64(packageIndex[pkg]), 10)
			groupKey = append(groupKey, ' ')
			sources.add(c, nodeByName[name], pkg)
		}

		if _, known := groupIndex[string(groupKey)]; !known {
			groupIndex[string(groupKey)] = len(planned.Groups)
			planned.Groups = append(planned.Groups, changelog.Group{Packages: indexes})
		}

		group := &planned.Groups[groupIndex[string(groupKey)]]
		group.Nodes = append(group.Nodes, name)
	}

	planned.Sources = sources.sorted()
	return planned
}

// sourceList collects the new versions of source packages.
type sourceList struct {
	versions []changelog.SourceVersion
	index    map[[2]string]int // index contains the position in versions of each pair of name and version.
	counted  map[changelog.Span]bool
}

// add files package p of node n under the new version of its source package, such as libc6 under glibc. That entry keeps the earliest
// time since which a node has been waiting for it. It also collects the CVEs of each changelog excerpt (span), counted once.
func (l *sourceList) add(c model.Cluster, n node, p changelog.Package) {
	name := changelog.NameOf(cmp.Or(p.Span.Source, p.Name))
	key := [2]string{name, cmp.Or(p.Span.To, p.New)}
	if _, known := l.index[key]; !known {
		l.index[key] = len(l.versions)
		l.versions = append(l.versions, changelog.SourceVersion{Name: name, Version: p.New})
	}

	source := &l.versions[l.index[key]]
	if !slices.Contains(source.Packages, p.Name) {
		source.Packages = append(source.Packages, p.Name)
	}

	clock, waits := n.clockOf(name)
	isEarliest := source.Waiting.IsZero() || clock.Since.Before(source.Waiting)
	if waits && isEarliest {
		source.Waiting = clock.Since
		source.Dated = clock.Dated
	}

	hasChangelog := p.Old != "" && !c.OS.NoChangelogs
	if !hasChangelog || l.counted[p.Span] {
		return
	}

	l.counted[p.Span] = true
	fixes := c.History.Changelogs[p.Span]
	if source.Fixes != nil {
		fixes = source.Fixes.Add(fixes)
	}

	source.Fixes = &fixes
}

// sorted returns the security updates first, ordered by the day since which they have been waiting, and then the other updates.
// It also shortens their lists of CVE IDs to what a plan can store.
func (l *sourceList) sorted() []changelog.SourceVersion {
	day := func(s changelog.SourceVersion) string {
		if s.Waiting.IsZero() {
			return "never" // Letters sort after all dates.
		}
		return s.Waiting.Format("20060102")
	}

	slices.SortStableFunc(l.versions, func(a, b changelog.SourceVersion) int { return cmp.Compare(day(a), day(b)) })
	l.limitCVEs()
	return l.versions
}

// limitCVEs keeps at most changelog.MaxCVEs IDs for all sources together, because a plan is stored whole. The sources with the most IDs
// lose some first.
func (l *sourceList) limitCVEs() {
	var changelogs []*changelog.Fixes
	for _, s := range l.versions {
		if s.Fixes != nil {
			changelogs = append(changelogs, s.Fixes)
		}
	}

	// The shortest lists come first, so that the longer lists can use what is left of their shares.
	slices.SortStableFunc(changelogs, func(a, b *changelog.Fixes) int { return cmp.Compare(len(a.CVEs), len(b.CVEs)) })
	space := changelog.MaxCVEs
	for i, fixes := range changelogs {
		share := space / (len(changelogs) - i)
		if len(fixes.CVEs) > share {
			fixes.CVEs = fixes.CVEs[:share]
			fixes.Partial = true
		}
		space -= len(fixes.CVEs)
	}
}
