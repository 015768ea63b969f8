package osupdates

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

var stepExclude = model.StepID{Key: "os-exclude", Label: "compare os.exclude with the packages"}

// exclusionsOf returns the patterns of os.exclude that hold on a node, under any of its names.
func exclusionsOf(c model.Cluster, name string) []string {
	return slices.Concat(c.OS.Exclude, c.OS.ExcludeOn[c.StepNode(name)])
}

// readsOf returns a read of some nodes, each with its own limits.
func readsOf(c model.Cluster, id model.StepID, names []string, scope apt.Scope, packages ...string) (steps []model.Step) {
	for _, name := range names {
		read := holdingBack(c, apt.ReadCommand(scope, exclusionsOf(c, name), packages...))
		steps = append(steps, probes(c, id, []string{name}, apt.WithNeverRestart(read, roll.NeverRestarted(c, name)))...)
	}
	return steps
}

// ExclusionProbes returns the reads that ExclusionFindings needs. It returns none for a cluster without os.exclude.
func ExclusionProbes(c model.Cluster) []model.Step {
	if len(c.OS.Exclude) == 0 {
		return nil
	}
	return probes(c, stepExclude, c.NodeNames(), apt.ReadCommand(apt.State, c.OS.Exclude))
}

// ExclusionFindings warns of each pattern of os.exclude that matches no installed package, or that no node could be asked.
func ExclusionFindings(c model.Cluster, rs model.Results) []model.Finding {
	nodes := readNodes(c, rs, stepExclude, c.NodeNames())
	if len(c.OS.Exclude) == 0 || len(nodes) == 0 {
		return nil
	}
	if slices.ContainsFunc(nodes, isDescribed) {
		return unmatchedExclusions(c, nodes)
	}
	clause, fix := nodes[0].unknown()
	return []model.Finding{{Level: model.Warn, Text: "os.exclude couldn't be checked: " + clause, Fix: fix}}
}

// isDescribed reports whether a node's release and installed packages were read.
func isDescribed(n node) bool { return n.Described }

// unmatchedExclusions warns of each pattern of os.exclude that matches no package on any of the nodes that could be read.
func unmatchedExclusions(c model.Cluster, nodes []node) (found []model.Finding) {
	read := namesOf(nodes, isDescribed)
	for _, pattern := range prose.Unique(slices.Clone(c.OS.Exclude)) {
		matchesThere := func(n node) bool { return n.Described && !slices.Contains(n.Unmatched, pattern) }
		if len(read) == 0 || slices.ContainsFunc(nodes, matchesThere) {
			continue
		}

		fix := model.Advise("If it should protect a package, correct it in the config.")
		if strings.Contains(pattern, ".*") {
			fix = model.Advise("A dot matches only a dot, so you may mean `%s`.", strings.ReplaceAll(pattern, ".*", "*"))
		}

		// The warning is volatile because it changes nothing of what is installed, so no approval depends on it.
		found = append(found, model.Finding{Level: model.Warn, Key: keptPrefix + "unmatched", Subjects: []string{pattern}, Volatile: true,
			Text: "`" + pattern + "` in os.exclude matches no installed package on " + prose.NameOrCount(read, "node"), Fix: fix})
	}

	return found
}

// excludesByArchitecture reports whether a pattern that holds on a node has an architecture, as libc6:amd64 does.
func excludesByArchitecture(c model.Cluster, name string) bool {
	return slices.ContainsFunc(exclusionsOf(c, name), func(pattern string) bool { return strings.Contains(pattern, ":") })
}

// architectureProbes returns the reads that checkNewExclusions needs.
func architectureProbes(c model.Cluster, w work) []model.Step {
	names := slices.DeleteFunc(w.nodes(c), func(name string) bool { return !excludesByArchitecture(c, name) })
	return probes(c, stepExclude, names, apt.ReadCommand(apt.State, nil))
}

// checkNewExclusions stops a plan that is bound to a package which os.exclude has come to name since the first plan.
func checkNewExclusions(p *model.Plan, c model.Cluster, w work, rs model.Results) {
	for _, n := range readNodes(c, rs, stepExclude, w.nodes(c)) {
		// A pattern such as libc6:amd64 can't be matched without the node's architecture, so a node that wasn't read stops the plan.
		if excludesByArchitecture(c, n.listedName) && !n.Described {
			clause, fix := n.unknown()
			p.Findings.StopAt(n.listedName, clause, fix)
			return
		}

		for _, planned := range w[n.listedName] {
			if n.Excludes(exclusionsOf(c, n.listedName), planned.Name) {
				p.Findings.Stop("os.exclude now names "+planned.Name, model.Advise("Request the command again."))
				return
			}
		}
	}
}
