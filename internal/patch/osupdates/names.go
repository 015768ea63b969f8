package osupdates

import (
	"maps"
	"slices"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// `os status` calls a package by the name of its source, such as glibc for libc6, as changelogs and the lists of requests do.
// This file translates between the two names.

// updateSources returns the sources of the updates that meet a condition. Nodes whose updates are unknown don't count.
func updateSources(nodes []node, meets func(apt.Update) bool) (sources []string) {
	for _, n := range nodes {
		for _, u := range n.Updates {
			if meets(u) && !isUnknown(n) {
				sources = append(sources, n.sourceOf(u.Package))
			}
		}
	}
	return prose.Unique(sources)
}

// rebootSources says what a node needs its reboot for, with each package under the name of its source.
func (n node) rebootSources() string {
	var reasons []string
	for _, reason := range n.RebootReason {
		if source := n.Installed[reason].Source; source != "" {
			reason = changelog.NameOf(source)
		}
		reasons = append(reasons, reason)
	}

	const maxLength = 80
	return printed.Printable(prose.JoinAll(prose.Unique(reasons)), maxLength)
}

// updatesOf returns the updates of the package or the source that a person typed.
func (n node) updatesOf(typed string) (updates []apt.Update) {
	for _, u := range n.Updates {
		if u.Name == n.NameOf(typed) || n.sourceOf(u.Package) == typed {
			updates = append(updates, u)
		}
	}
	return updates
}

// packageFor returns the package whose state answers a question about the package or the source that a person typed. For a source,
// that is the package with the most urgent update, or else the installed package with the newest version.
func (n node) packageFor(typed string) string {
	if updates := n.updatesOf(typed); len(updates) > 0 {
		if i := slices.IndexFunc(updates, isHeldFix); i >= 0 {
			return updates[i].Name
		}
		if i := slices.IndexFunc(updates, isInstallableFix); i >= 0 {
			return updates[i].Name
		}
		return updates[0].Name
	}

	if n.Has(typed) {
		return n.NameOf(typed)
	}

	newest := n.NameOf(typed)
	for _, name := range slices.Sorted(maps.Keys(n.Installed)) {
		installed := n.Installed[name]
		if changelog.NameOf(installed.Source) != typed {
			continue
		}
		if !n.Has(newest) || apt.CompareVersions(installed.Version, n.Installed[newest].Version) > 0 {
			newest = name
		}
	}

	return newest
}
