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

// exclusionsOf returns the patterns of os.exclude that apply to a node, under any of its names.
func exclusionsOf(c model.Cluster, name string) []string {
	return slices.Concat(c.OS.Exclude, c.OS.ExcludeOn[c.StepNode(name)])
}

// readsOf returns a probe for each named node that reads its updates. Each probe respects the settings of its node: the excluded
// packages, the suspect versions, and the services that are never restarted.
func readsOf(c model.Cluster, id model.StepID, names []string, scope apt.Scope, packages ...string) (steps []model.Step) {
	for _, name := range names {
		read := apt.ReadCommand(scope, exclusionsOf(c, name), packages...)
		read = holdingBack(c, read)
		read = apt.WithNeverRestart(read, roll.NeverRestarted(c, name))
		steps = append(steps, probes(c, id, []string{name}, read)...)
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

// ExclusionFindings warns of each pattern of os.exclude that matches no installed package. If no node could be read, it warns of that.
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
func unmatchedExclusions(c model.Cluster, nodes []node) (findings []model.Finding) {
	readNames := namesOf(nodes, isDescribed)
	if len(readNames) == 0 {
		return nil
	}

	for _, pattern := range prose.Unique(slices.Clone(c.OS.Exclude)) {
		hasMatch := func(n node) bool { return n.Described && !slices.Contains(n.Unmatched, pattern) }
		if slices.ContainsFunc(nodes, hasMatch) {
			continue
		}

		fix := model.Advise("If it should protect a package, correct it in the config.")
		if strings.Contains(pattern, ".*") {
			fix = model.Advise("A dot matches only a dot, so you may mean `%s`.", strings.ReplaceAll(pattern, ".*", "*"))
		}

		// The warning is volatile because it changes nothing of what is installed, so no approval depends on it.
		findings = append(findings, model.Finding{Level: model.Warn, Key: keptPrefix + "unmatched", Subjects: []string{pattern},
			Volatile: true,
			Text:     "`" + pattern + "` in os.exclude matches no installed package on " + prose.NameOrCount(readNames, "node"), Fix: fix})
	}

	return findings
}

// excludesByArchitecture reports whether a pattern of os.exclude for a node names an architecture, as libc6:amd64 does.
func excludesByArchitecture(c model.Cluster, name string) bool {
	return slices.ContainsFunc(exclusionsOf(c, name), func(pattern string) bool { return strings.Contains(pattern, ":") })
}

// architectureProbes returns the probes that read the architecture of each node in w for which os.exclude has a pattern such as
// libc6:amd64. A run that is planned again needs it to check its packages against os.exclude.
func architectureProbes(c model.Cluster, w work) []model.Step {
	var names []string
	for _, name := range w.nodes(c) {
		if excludesByArchitecture(c, name) {
			names = append(names, name)
		}
	}
	return probes(c, stepExclude, names, apt.ReadCommand(apt.State, nil))
}

// checkNewExclusions stops a run that is planned again, for example at its start, if os.exclude now names one of its packages.
// w contains the packages of the run's first plan, by node.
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
