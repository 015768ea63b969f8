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

// idsInList is how many CVE IDs of a source the list of all updates has. `os status PACKAGE` has them all.
const idsInList = 3

// updateList is one section of the updates.
type updateList struct {
	groups
	details map[string]*updateDetails
}

// updateDetails is what the nodes that have the same update of a source have to say about it.
type updateDetails struct {
	source   string
	packages []string
	fixes    changelog.Fixes
	clock    machine.Fix // clock is that of the node that has waited longest. It is zero for an update that is no security update.
}

// updateLists lists each update of a source once, with the nodes that have it unless all do. The binary packages of a source are counted.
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

// addUpdate adds a node's update. remark follows its versions.
func (l *updateList) addUpdate(c model.Cluster, n node, u apt.Update, remark string) {
	source := n.sourceOf(u.Package)
	text := change(apt.Package{Name: source, Old: u.Old, Version: u.Version}) + remark
	if on := l.nodes[text]; len(on) == 0 || on[len(on)-1] != n.name() {
		l.add(text, n.name())
	}
	if l.details == nil {
		l.details = map[string]*updateDetails{}
	}
	if l.details[text] == nil {
		l.details[text] = &updateDetails{source: source, fixes: n.fixesOf(c, u.Package)}
	}

	d := l.details[text]
	if !slices.Contains(d.packages, u.Name) {
		d.packages = append(d.packages, u.Name)
	}
	if clock, waits := n.clockOf(source); waits && u.Security && (d.clock.Source == "" || clock.Since.Before(d.clock.Since)) {
		d.clock = clock
	}
}

// show returns the section. An update whose changelog names nothing, and that is no security update, has no further lines.
func (l *updateList) show(c model.Cluster, heading string, all int) string {
	l.below = map[string][]string{}
	for text, d := range l.details {
		var lines []string
		if len(d.packages) > 1 { // The table counts each of them.
			lines = append(lines, prose.Count(len(d.packages), "package"))
		}
		if d.clock.Source != "" {
			lines = append(lines, d.clock.Waited(c.PlannedAt()))
		}
		if !c.OS.NoChangelogs && (d.clock.Source != "" || !d.fixes.IsKnown() || d.fixes.Partial) {
			lines = append(lines, "changelog "+d.fixes.Words(idsInList))
		}

		l.below[text] = lines
	}

	return l.section(heading, all)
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
	for text, d := range updates.details {
		var lines []string
		if !slices.Equal(d.packages, []string{d.source}) { // apt, `os patch` and os.exclude take only these names.
			lines = append(lines, "as "+prose.JoinAll(d.packages))
		}
		if d.clock.Source != "" {
			lines = append(lines, d.clock.Waited(c.PlannedAt()))
		}
		if !c.OS.NoChangelogs {
			lines = append(lines, "changelog "+d.fixes.Words(0))
		}

		for ids := range slices.Chunk(d.fixes.CVEs, idsInALine) {
			lines = append(lines, strings.Join(ids, " "))
		}

		updates.below[text] = lines
	}

	return updates.section("Update", len(nodes))
}
