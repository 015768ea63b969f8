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

// updateSources returns the sources of the updates that meet a condition. Unknown nodes don't count.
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
	return printed.Printable(prose.JoinAll(prose.Unique(reasons)), 80)
}

// updatesOf returns the updates of the package or the source that a person has typed.
func (n node) updatesOf(typed string) (updates []apt.Update) {
	for _, u := range n.Updates {
		if u.Name == n.NameOf(typed) || n.sourceOf(u.Package) == typed {
			updates = append(updates, u)
		}
	}
	return updates
}

// packageFor returns the package whose state answers a question about a package or a source. Of a source, that is the package with
// the most urgent update, or else the one with the newest version.
func (n node) packageFor(typed string) string {
	if updates := n.updatesOf(typed); len(updates) > 0 {
		for _, isUrgent := range []func(apt.Update) bool{isHeldFix, isInstallableFix} {
			if i := slices.IndexFunc(updates, isUrgent); i >= 0 {
				return updates[i].Name
			}
		}
		return updates[0].Name
	}

	newest := n.NameOf(typed)
	if n.Has(typed) {
		return newest
	}

	for _, name := range slices.Sorted(maps.Keys(n.Installed)) {
		has := n.Installed[name]
		if changelog.NameOf(has.Source) == typed && (!n.Has(newest) || apt.CompareVersions(has.Version, n.Installed[newest].Version) > 0) {
			newest = name
		}
	}

	return newest
}
