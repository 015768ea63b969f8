package als

import (
	"regexp"
	"slices"
)

// Unreached returns the nodes that some probe couldn't reach.
func (rs Results) Unreached() (nodes []string) {
	for _, r := range rs {
		if r.Unreachable && !slices.Contains(nodes, r.Node) {
			nodes = append(nodes, r.Node)
		}
	}
	return nodes
}

// mergeUnreachable replaces the findings about unreachable nodes by one, if one of them stops the plan. Each check that
// needs such a node would otherwise report it in its own words.
func mergeUnreachable(p *Plan, c Cluster, checks Results) {
	status, _ := c.status(checks, probeRoles)
	nodes := slices.DeleteFunc(status.Nodes(""), func(node string) bool { return !status.Silent(node) })
	nodes = unique(append(nodes, slices.DeleteFunc(checks.Unreached(), func(node string) bool { return node == Core })...))
	about := func(f Finding) bool {
		return slices.ContainsFunc(nodes, func(node string) bool {
			return regexp.MustCompile(`\b` + regexp.QuoteMeta(node) + `\b`).MatchString(f.Text)
		})
	}
	if !slices.ContainsFunc(p.Findings, func(f Finding) bool { return f.Level == Stop && about(f) }) {
		return
	}
	once := Finding{Level: Stop, Key: "unreachable", Subjects: nodes, Text: upToThree(nodes) + " " + be(len(nodes)) + " unreachable. Nothing changed",
		Fix: Advise("Check that the node is up and that sshd is running there. If it is gone for good, run %s on the core.",
			Typed("kato node remove --skip-detach "+nodes[0]))}
	p.Findings = append(Findings{once}, slices.DeleteFunc(p.Findings, about)...)
}
