package osupdates

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file reports what remains unknown because of a node's package sources, although its updates could be listed. None of that stops
// an installation.

// mayLackUnlistedFixes reports whether a node may lack security updates that alsbot doesn't list as such: a source couldn't be refreshed,
// or an archive doesn't mark its security updates.
func mayLackUnlistedFixes(n node) bool {
	return len(n.Unrefreshed) > 0 || slices.ContainsFunc(n.Updates, isUnsorted)
}

// isUnsorted reports whether an update can be installed, and comes from an archive that doesn't mark its security updates.
func isUnsorted(u apt.Update) bool { return u.Unsorted != "" && u.Held == "" }

// unsortedArchives returns the archives that offer updates to the nodes, and that don't mark their security updates.
func unsortedArchives(nodes ...node) (archives []string) {
	for _, n := range nodes {
		for _, u := range n.Updates {
			if isUnsorted(u) && !isUnknown(n) {
				archives = append(archives, u.Unsorted)
			}
		}
	}
	return prose.Unique(archives)
}

// unratedClause names the unrated updates of the nodes that could be read; "" if there are none. An update is unrated if its archive
// doesn't mark security updates, and its changelog names no CVE.
func unratedClause(nodes []node) string {
	var sources, archives []string
	for _, n := range nodes {
		for _, u := range n.fixes.Unrated {
			if !isUnknown(n) {
				sources = append(sources, u.Source)
				archives = append(archives, u.Archive)
			}
		}
	}

	if len(sources) == 0 {
		return ""
	}

	sources = prose.Unique(sources)
	return "The " + agree(sources, "update", "updates") + " of " + prose.Series(sources) + " from " + series(archives) + " " +
		prose.IsOrAre(len(sources)) + " unrated, and may have security fixes"
}

// failedSourceClause names the first source that a node couldn't refresh, with all nodes on which it failed; "" if no source failed.
func failedSourceClause(nodes []node) (clause string, fix model.Advice) {
	i := slices.IndexFunc(nodes, func(n node) bool { return len(n.Unrefreshed) > 0 })
	if i < 0 {
		return "", model.Advice{}
	}

	first := nodes[i].Unrefreshed[0]
	var nodeNames, otherSources []string
	for _, n := range nodes {
		for _, source := range n.Unrefreshed {
			if source.Name == first.Name {
				nodeNames = append(nodeNames, n.name())
			} else {
				otherSources = append(otherSources, source.Name)
			}
		}
	}

	clause, fix = first.Explain(prose.NameOrCount(prose.Unique(nodeNames), "node"))
	if len(otherSources) > 0 {
		clause += ". " + prose.Count(len(prose.Unique(otherSources)), "other source") + " failed too"
	}
	return clause, fix
}

// failedSourceList lists each source that couldn't be refreshed, with its nodes.
func failedSourceList(nodes []node) string {
	var sources groups
	for _, n := range nodes {
		for _, source := range n.Unrefreshed {
			sources.add(source.Name, n.name())
		}
	}
	return sources.section("Sources that couldn't be refreshed", len(nodes))
}

// reportPossibleFixes adds to the verdict of `os status` why the nodes may lack more security updates than it lists, and returns those
// reasons. An apt source may have failed to refresh, or a vendor's archive may not mark its security updates.
func reportPossibleFixes(v *model.Verdict, r model.Request, c model.Cluster, nodes []node) (clauses []string) {
	if clause, fix := failedSourceClause(nodes); clause != "" {
		clauses = append(clauses, clause)
		v.Next = v.Next.Or(fix)
	}

	// The status of one package says nothing about the updates of the others.
	if clause := unratedClause(nodes); clause != "" && r.Arg(0) == "" {
		clauses = append(clauses, clause)
		v.Next = v.Next.Or(offerUnrated(r, c, nodes))
	}

	v.Concern = v.Concern || len(clauses) > 0
	v.Report += failedSourceList(nodes)
	return clauses
}

// isUnrated reports whether an update can be installed, comes from another origin than the distribution, and names no CVE.
func (n node) isUnrated(u apt.Update) bool {
	return slices.ContainsFunc(n.fixes.Unrated, func(unrated machine.Unrated) bool { return unrated.Package == u.Name })
}

// offerUnrated offers to install the unrated updates, which may be security updates although their vendor doesn't say so. It does that
// only if a person asked for the status. A scheduled `os status` leaves that to the list of problems.
func offerUnrated(r model.Request, c model.Cluster, nodes []node) model.Advice {
	if c.Scheduled {
		return model.Advice{}
	}

	var names []string
	for _, n := range nodes {
		for _, u := range n.fixes.Unrated {
			names = append(names, u.Package)
		}
	}

	names = prose.Unique(names)
	return offerInstall(r, c, nodes, node.isUnrated, names[:min(len(names), maxOffered)]...)
}
