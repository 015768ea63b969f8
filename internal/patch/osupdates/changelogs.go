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

// maxOrderNodes is how many nodes an order offers for its download.
const maxOrderNodes = 5

// changelogNeeds returns an order for each span of a changelog that the readings among some results have found.
func changelogNeeds(r model.Request, c model.Cluster, rs model.Results) (needs changelog.Needs) {
	if c.OS.NoChangelogs {
		return needs
	}

	_, asksForCVE := changelog.ParseCVE(r.Arg(0))
	position := map[changelog.Span]int{}
	for _, res := range rs {
		if res.Key != stepRead.Key && res.Key != stepAfter.Key {
			continue
		}

		reading := apt.ReadUpdates(res)
		// Only a first plan has read what apt would install, or could install if the changelogs made it a security update.
		needs.Wait = asksForCVE || r.Operation == patchName && res.Key == stepRead.Key
		for _, p := range changedPackages(reading) {
			span := reading.SpanOf(p)
			if _, known := position[span]; !known {
				position[span] = len(needs.Orders)
				needs.Orders = append(needs.Orders, changelog.Ordering{Span: span, Old: p.Old, Nodes: []string{res.Node}})
			}

			order := &needs.Orders[position[span]]
			if one := p.Name + "=" + p.Version; order.Nodes[0] == res.Node && !slices.Contains(order.Packages, one) {
				order.Packages = append(order.Packages, one)
			}
			if len(order.Nodes) < maxOrderNodes && !slices.Contains(order.Nodes, res.Node) {
				order.Nodes = append(order.Nodes, res.Node)
			}
		}
	}

	return needs
}

// changedPackages returns the installed packages that would get a newer version. With --like, a plan has other versions than the updates.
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

// fixesOf returns what the changelog of a package's update names.
func (n node) fixesOf(c model.Cluster, p apt.Package) changelog.Fixes {
	return c.History.Changelogs[n.SpanOf(p)]
}

// sourceOf returns the name under which an update is grouped.
func (n node) sourceOf(p apt.Package) string { return changelog.NameOf(n.SpanOf(p).Source) }

// withChangelogs returns the node with its updates sorted by what their changelogs name, and with the clocks of its fixes.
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

// notePending keeps an update for the machine's reading, so that its changelog counts as soon as it arrives.
func (n *node) notePending(u apt.Update) {
	own := machine.Pending{Span: n.SpanOf(u.Package), Security: u.Security, Held: u.Held != "", Suspect: u.Suspect, Unsorted: u.Unsorted}
	i := slices.IndexFunc(n.fixes.Pending, func(p machine.Pending) bool {
		return p.Span == own.Span && p.Security == own.Security && p.Held == own.Held && p.Suspect == own.Suspect &&
			p.Unsorted == own.Unsorted
	})
	if i < 0 {
		i = len(n.fixes.Pending)
		n.fixes.Pending = append(n.fixes.Pending, own)
	}
	n.fixes.Pending[i].Packages = append(n.fixes.Pending[i].Packages, u.Name)
}

// clockOf returns the clock of a source's fix. ok is false if the node waits for no fix of that source.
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

// replan returns another read for each node on which apt has left out an update that only its changelog makes a security update,
// and for each node that has packages to hold back. With --tested-on, that is every node. With a CVE ID, it is each node for which
// the fix waits, and the other nodes search their installed changelogs.
func replan(r model.Request, c model.Cluster, rs model.Results) (steps []model.Step) {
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

		var named []string
		for _, u := range n.Updates {
			if wantsSecurityUpdates(r, c) && !u.Security && u.Held == "" && len(n.fixesOf(c, u.Package).CVEs) > 0 {
				named = append(named, u.Name+"="+u.Version)
			}
		}

		if held := heldPackages(prechecked[name].RestartRisks); len(named) > 0 || len(held) > 0 || c.Tested != nil && n.Listed ||
			slices.ContainsFunc(ids, n.waitsFor) {
			steps = append(steps, planningRead(r, c, name, held, named, &n)...)
		}
	}

	return steps
}

// unreadSources returns the sources of the updates that meet a condition, and whose changelogs are unknown.
func unreadSources(c model.Cluster, nodes []node, meets func(apt.Update) bool) (sources []string) {
	for _, n := range nodes {
		for _, u := range n.Updates {
			if !c.OS.NoChangelogs && meets(u) && !n.fixesOf(c, u.Package).IsKnown() {
				sources = append(sources, n.sourceOf(u.Package))
			}
		}
	}
	return prose.Unique(sources)
}

// isOther reports whether an update can be installed, and is no security update as far as alsbot knows.
func isOther(u apt.Update) bool { return !u.Security && u.Held == "" && !isUnsorted(u) }

// unreadClause says which other updates may be security updates, because their changelogs are unknown; "" if there are none.
func unreadClause(c model.Cluster, nodes []node) string {
	sources := unreadSources(c, nodes, isOther)
	if len(sources) == 0 {
		return ""
	}

	state := " couldn't be read"
	if slices.ContainsFunc(nodes, func(n node) bool {
		return slices.ContainsFunc(n.Updates, func(u apt.Update) bool { return isOther(u) && n.fixesOf(c, u.Package).Read.IsZero() })
	}) {
		state = agree(sources, " isn't", " aren't") + " read yet"
	}

	return "The " + agree(sources, "changelog", "changelogs") + " of " + prose.UpToThree(sources) + state + ", and may name CVEs"
}

// fixesClause sums up what the changelogs of the security updates name, and which fix has waited longest; "" if neither is known.
func fixesClause(c model.Cluster, nodes []node) string {
	var lists [][]string
	var oldest machine.Fix
	all := changelog.Fixes{}
	counted := map[changelog.Span]bool{}

	for _, n := range nodes {
		for _, u := range n.Updates {
			if span := n.SpanOf(u.Package); u.Security && !counted[span] {
				counted[span] = true
				fixes := c.History.Changelogs[span]
				lists = append(lists, fixes.CVEs)
				all.Partial = all.Partial || fixes.Partial || !fixes.IsKnown()
			}
		}

		if len(n.clocks) > 0 && !isUnknown(n) && (oldest.Source == "" || n.clocks[0].Since.Before(oldest.Since)) {
			oldest = n.clocks[0]
		}
	}

	var clauses []string
	if all.CVEs = changelog.Union(lists...); len(all.CVEs) > 0 && !c.InList {
		clauses = append(clauses, "The changelogs name "+all.Listed(0))
	}
	if days := oldest.Days(c.PlannedAt()); oldest.Source != "" && days > 0 {
		clauses = append(clauses, "The fix for "+oldest.Source+" has waited "+machine.DaysInWords(days))
	}

	return strings.Join(clauses, ". ")
}

// plannedUpdates returns what a plan keeps of its packages. nodes is nil for a plan of an earlier alsbot, which has only new versions.
func plannedUpdates(c model.Cluster, w work, nodes []node) *changelog.Planned {
	read := map[string]node{}
	for _, n := range nodes {
		read[n.listedName] = n
	}

	planned := &changelog.Planned{}
	packageAt := map[changelog.Package]int{}
	groupAt := map[string]int{}
	sources := sourceList{at: map[[2]string]int{}, counted: map[changelog.Span]bool{}}

	for _, name := range w.nodes(c) {
		var indexes []int
		var key []byte
		for _, p := range w[name] {
			one := changelog.Package{Name: p.Name, Old: p.Old, New: p.Version}
			if p.Old != "" {
				one.Span = read[name].SpanOf(p)
			}

			if _, known := packageAt[one]; !known {
				packageAt[one] = len(planned.Packages)
				planned.Packages = append(planned.Packages, one)
			}

			indexes = append(indexes, packageAt[one])
			key = append(strconv.AppendInt(key, int64(packageAt[one]), 10), ' ')
			sources.add(c, read[name], one)
		}

		if _, known := groupAt[string(key)]; !known {
			groupAt[string(key)] = len(planned.Groups)
			planned.Groups = append(planned.Groups, changelog.Group{Packages: indexes})
		}

		group := &planned.Groups[groupAt[string(key)]]
		group.Nodes = append(group.Nodes, name)
	}

	planned.Sources = sources.sorted()
	return planned
}

// sourceList collects the new versions of source packages.
type sourceList struct {
	all     []changelog.SourceVersion
	at      map[[2]string]int // at has the position of each name and version.
	counted map[changelog.Span]bool
}

func (l *sourceList) add(c model.Cluster, n node, p changelog.Package) {
	name := changelog.NameOf(cmp.Or(p.Span.Source, p.Name))
	key := [2]string{name, cmp.Or(p.Span.To, p.New)}
	if _, known := l.at[key]; !known {
		l.at[key] = len(l.all)
		l.all = append(l.all, changelog.SourceVersion{Name: name, Version: p.New})
	}

	source := &l.all[l.at[key]]
	if !slices.Contains(source.Packages, p.Name) {
		source.Packages = append(source.Packages, p.Name)
	}

	if clock, waits := n.clockOf(name); waits && (source.Waiting.IsZero() || clock.Since.Before(source.Waiting)) {
		source.Waiting = clock.Since
		source.Dated = clock.Dated
	}

	if p.Old == "" || c.OS.NoChangelogs || l.counted[p.Span] {
		return
	}

	l.counted[p.Span] = true
	fixes := c.History.Changelogs[p.Span]
	if source.Fixes != nil {
		fixes = source.Fixes.Add(fixes)
	}

	source.Fixes = &fixes
}

// sorted returns the security updates before the others, and among them those that have waited more days first. The list keeps at
// most changelog.MaxCVEs IDs, because a plan is stored whole. The source with the most IDs loses some first.
func (l *sourceList) sorted() []changelog.SourceVersion {
	day := func(s changelog.SourceVersion) string {
		if s.Waiting.IsZero() {
			return "never"
		}
		return s.Waiting.Format("20060102")
	}

	slices.SortStableFunc(l.all, func(a, b changelog.SourceVersion) int { return cmp.Compare(day(a), day(b)) })
	var named []*changelog.Fixes
	for _, s := range l.all {
		if s.Fixes != nil {
			named = append(named, s.Fixes)
		}
	}

	slices.SortStableFunc(named, func(a, b *changelog.Fixes) int { return cmp.Compare(len(a.CVEs), len(b.CVEs)) })
	space := changelog.MaxCVEs
	for i, fixes := range named {
		if share := space / (len(named) - i); len(fixes.CVEs) > share {
			fixes.CVEs = fixes.CVEs[:share]
			fixes.Partial = true
		}
		space -= len(fixes.CVEs)
	}

	return l.all
}
