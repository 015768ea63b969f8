package osupdates

import (
	"cmp"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
)

// This file finds the hosts whose apt fails, so that a roll can go on without them.

// hasAptProblem reports whether a node answers, but has a problem with apt that concerns only this node.
func hasAptProblem(n node) bool { return len(n.Problems) > 0 && n.Problems[0].IsAptFailure() }

// withoutUnfit removes from the chosen hosts those that can't be worked on, such as unreachable ones, as far as the run may go on
// without them. If a host is left out because its apt fails, the plan gets a warning about the first such host. It may modify nodes.
func withoutUnfit(p *model.Plan, c model.Cluster, rs model.Results, choice roll.Choice, nodes []node) (roll.Choice, []node) {
	choice = choice.Fit(c, rs, namesOf(nodes, hasAptProblem)...)
	isLeftOut := func(n node) bool { return choice.Excludes(n.listedName) }

	for _, n := range nodes {
		if hasAptProblem(n) && isLeftOut(n) {
			problem := n.Problems[0]
			clause, fix := explain(c, problem, n.name())
			key := cmp.Or(keyOfProblem(problem), keptPrefix+"apt")
			p.Findings.Add(model.Finding{Level: model.Warn, Key: key, Volatile: true, Text: clause, Fix: fix})
			break
		}
	}

	return choice, slices.DeleteFunc(nodes, isLeftOut)
}

// FailedByItself reports whether a download failed for a reason that concerns no other node.
func FailedByItself(download model.Result) bool {
	neverReached := download.NotBegun && download.Cause != cause.Cancelled
	if neverReached {
		return true
	}
	// Trouble is "" if the command ran to its end.
	return download.Trouble == "" && hasAptProblem(node{Output: apt.Read(download)})
}
