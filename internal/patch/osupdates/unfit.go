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

// hasSickApt reports whether a node answers, and has a problem with apt that is its own.
func hasSickApt(n node) bool { return len(n.Problems) > 0 && n.Problems[0].IsOfTheNode() }

// withoutUnfit returns a choice and its nodes without the hosts that the roll can leave out. The plan says why their apt fails.
func withoutUnfit(p *model.Plan, c model.Cluster, rs model.Results, choice roll.Choice, nodes []node) (roll.Choice, []node) {
	choice = choice.Fit(c, rs, namesOf(nodes, hasSickApt)...)
	isLeftOut := func(n node) bool { return choice.Excludes(n.listedName) }
	if i := slices.IndexFunc(nodes, func(n node) bool { return hasSickApt(n) && isLeftOut(n) }); i >= 0 {
		clause, fix := explain(c, nodes[i].Problems[0], nodes[i].name())
		p.Findings.Add(model.Finding{Level: model.Warn, Key: cmp.Or(keyOfProblem(nodes[i].Problems[0]), keptPrefix+"apt"),
			Volatile: true, Text: clause, Fix: fix})
	}
	return choice, slices.DeleteFunc(nodes, isLeftOut)
}

// FailedByItself reports whether a download has failed for a reason that concerns no other node.
func FailedByItself(download model.Result) bool {
	neverReached := download.NotBegun && download.Cause != cause.Cancelled
	return neverReached || (download.Trouble == "" && hasSickApt(node{Output: apt.Read(download)}))
}
