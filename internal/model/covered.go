package model

import (
	"slices"

	"alsbot/internal/text/prose"
)

// Covers reports whether the run's sequence has already done its work on a node, through another cluster.
func (c Cluster) Covers(node string) bool { return slices.Contains(c.Covered, c.StepNode(node)) }

const factCovered = "covered"

// CoveredFact tells approvers which nodes a plan leaves out, because its sequence has done them.
func (c Cluster) CoveredFact() Fact {
	return Fact{Key: factCovered, Name: "done with an earlier cluster", Value: c.coveredNames()}
}

// AllCovered is the reason why a plan has nothing to do, if its sequence has done all its nodes.
// It doesn't say that they were changed, because a rule may have spared one of them.
func (c Cluster) AllCovered() string {
	return "an earlier cluster of the group has covered " + c.coveredNames()
}

func (c Cluster) coveredNames() string {
	var names []string
	for _, node := range c.Covered {
		names = append(names, NodeName(node))
	}
	return prose.Series(names)
}
