package model

import (
	"slices"

	"alsbot/internal/text/prose"
)

// Covers reports whether a command on a group of clusters already did its work on a node, because an earlier cluster lists it too.
func (c Cluster) Covers(node string) bool { return slices.Contains(c.Covered, c.StepNode(node)) }

const factCovered = "covered"

// CoveredFact returns the fact that shows approvers which nodes a plan leaves out, because an earlier cluster covered them.
func (c Cluster) CoveredFact() Fact {
	return Fact{Key: factCovered, Name: "done with an earlier cluster", Value: c.coveredNames()}
}

// AllCovered returns the reason why a plan has nothing to do, if earlier clusters of its sequence covered all its nodes.
// The text doesn't say that the nodes were changed, because a rule may have excluded one of them.
func (c Cluster) AllCovered() string {
	return "an earlier cluster of the group has covered " + c.coveredNames()
}

// coveredNames lists, for a sentence, the nodes on which a command on a group already did its work through an earlier cluster.
func (c Cluster) coveredNames() string {
	var names []string
	for _, node := range c.Covered {
		names = append(names, NodeName(node))
	}
	return prose.Series(names)
}
