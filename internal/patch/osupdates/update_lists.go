package osupdates

import (
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file lists the updates below the table of `os status`, by source package.

// idsInList is how many CVE IDs of a source the list of all updates shows. `os status PACKAGE` shows them all.
const idsInList = 3

// updateList is one section of the updates.
type updateList struct {
	groups
	details map[string]*updateDetails
}

// updateDetails is what is known about one update of a source, across the nodes that have it.
type updateDetails struct {
	source   string
	packages []string
	fixes    changelog.Fixes
	clock    machine.Fix // clock comes from the node that has waited longest. It is zero for an update that is no security update.
}

// updateLists returns the sections of security updates, held updates and other updates. Each update of a source appears once, with the
// nodes that have it unless all do. The binary packages of a source are only counted.
func updateLists(c model.Cluster, nodes []node) string {
	var security, other, held updateList
	for _, n := range nodes {
		for _, u := range n.Updates {
			switch {
			case u.Held != "" && u.Security:
				held.addUpdate(c, n, u, " (security): "+u.Held)
			case u.Held != "":
				held.addUpdate(c, n, u, ": "+u.Held)
			case u.Security:
				security.addUpdate(c, n, u, "")
			case isUnsorted(u):
				other.addUpdate(c, n, u, " from "+u.Unsorted+": may be a security update")
			case n.isUnrated(u):
				other.addUpdate(c, n, u, ": unrated")
			default:
				other.addUpdate(c, n, u, "")
			}
		}
	}

	return security.show(c, "Security updates", len(nodes)) + held.show(c, "Held back", len(nodes)) +
		other.show(c, "Other updates", len(nodes))
}

// addUpdate lists a node's update under its source package, in a line such as "glibc 2.36-8 → 2.36-9". remark follows the versions.
// For a security update, it keeps the date of the node that has waited longest.
func (l *updateList) addUpdate(c model.Cluster, n node, u apt.Update, remark string) {
	source := n.sourceOf(u.Package)
	text := change(apt.Package{Name: source, Old: u.Old, Version: u.Version}) + remark

	// Several packages of one source have the same text, and must not add the node twice.
	listed := l.nodes[text]
	isListed := len(listed) > 0 && listed[len(listed)-1] == n.name()
	if !isListed {
		l.add(text, n.name())
	}

	if l.details == nil {
		l.details = map[string]*updateDetails{}
	}
	if l.details[text] == nil {
		l.details[text] = &updateDetails{source: source, fixes: n.fixesOf(c, u.Package)}
	}

	details := l.details[text]
	if !slices.Contains(details.packages, u.Name) {
		details.packages = append(details.packages, u.Name)
	}

	clock, waits := n.clockOf(source)
	if !waits || !u.Security {
		return
	}
	// An empty Source means that no date is stored yet.
	if details.clock.Source == "" || clock.Since.Before(details.clock.Since) {
		details.clock = clock
	}
}

// show returns the list as a section under a heading. Below each update, it adds the number of its packages, how long it has waited, and
// what its changelog names. The changelog is left out if it is completely known, and the update is no security update.
func (l *updateList) show(c model.Cluster, heading string, totalNodes int) string {
	l.below = map[string][]string{}
	for text, details := range l.details {
		var lines []string
		if len(details.packages) > 1 { // The table above the list counts each package.
			lines = append(lines, prose.Count(len(details.packages), "package"))
		}

		isWaitingFix := details.clock.Source != ""
		if isWaitingFix {
			lines = append(lines, details.clock.Waited(c.PlannedAt()))
		}

		mayNameCVEs := isWaitingFix || !details.fixes.IsKnown() || details.fixes.Partial
		if mayNameCVEs && !c.OS.NoChangelogs {
			lines = append(lines, "changelog "+details.fixes.Describe(idsInList))
		}

		l.below[text] = lines
	}

	return l.section(heading, totalNodes)
}

// packageFixes lists all CVE IDs that the changelog of a package's update names, and how long the update has waited.
func packageFixes(c model.Cluster, nodes []node, name string) string {
	const idsInALine = 2 // Two IDs fit on a phone.
	var updates updateList
	for _, n := range nodes {
		for _, u := range n.updatesOf(name) {
			updates.addUpdate(c, n, u, "")
		}
	}

	updates.below = map[string][]string{}
	for text, details := range updates.details {
		var lines []string
		if !slices.Equal(details.packages, []string{details.source}) { // apt, `os patch` and os.exclude take only the names of packages.
			lines = append(lines, "as "+prose.JoinAll(details.packages))
		}
		// Only a security update has a clock, which says since when it has been waiting.
		if details.clock.Source != "" {
			lines = append(lines, details.clock.Waited(c.PlannedAt()))
		}
		if !c.OS.NoChangelogs {
			lines = append(lines, "changelog "+details.fixes.Describe(0))
		}

		for ids := range slices.Chunk(details.fixes.CVEs, idsInALine) {
			lines = append(lines, strings.Join(ids, " "))
		}

		updates.below[text] = lines
	}

	return updates.section("Update", len(nodes))
}
