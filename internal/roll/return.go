package roll

import (
	"slices"

	"alsbot/internal/kernel"
	"alsbot/internal/probe"
	"alsbot/internal/turn"
)

// This file puts one drained node back in service, without any work on it.

// ChecksOf returns those of Checks that show whether one node is healthy.
func ChecksOf(c kernel.Cluster, node string) []kernel.Step {
	return slices.DeleteFunc(Checks(c), func(s kernel.Step) bool { return s.Node != c.StepNode(node) && s.Key != probe.RolesID.Key })
}

// Unwell returns a finding that stops a plan if a node isn't healthy. rs must have the results of ChecksOf.
func Unwell(c kernel.Cluster, node string, rs kernel.Results) (f kernel.Finding, unwell bool) {
	return firstUnwell(c, ChecksOf(c, node), []string{node}, rs)
}

// PlanReturn adds the end of a node's turn to a plan: the health check and the undrain steps. The other nodes don't matter.
func PlanReturn(p *kernel.Plan, c kernel.Cluster, node string) {
	const lastTurn = true
	p.Roll = &turn.Roll{Drained: []string{node}}
	p.Health = ChecksOf(c, node)
	p.Steps = append(p.Steps, turnSteps(c, Turn{Node: node}, lastTurn)...)
}
