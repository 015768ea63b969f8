package roll

import (
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
)

// This file puts one drained node back in service, without any work on it.

// ChecksOf returns those of Checks that show whether one node is healthy.
func ChecksOf(c model.Cluster, node string) []model.Step {
	return append(ChecklistOf(c, healthProbes(c)).Of(node), heldProbes(c, node)...)
}

// Unhealthy returns a finding that stops a plan if a node isn't healthy. rs must have the results of ChecksOf.
func Unhealthy(c model.Cluster, node string, rs model.Results) (f model.Finding, unhealthy bool) {
	h := ChecklistOf(c, healthProbes(c)).Read(rs, node)[node]
	if f, lacks := stillLacking(c, rs, node); lacks && h.Why == "" {
		return f, true
	}
	return model.Finding{Level: model.Stop, Key: FindingUnhealthy, Subjects: []string{node}, Text: h.clause(node), Fix: h.Fix}, h.Why != ""
}

// HasRecovered reports whether a node is healthy, and in no crash loop. rs must have the results of ChecksOf.
func HasRecovered(c model.Cluster, node string, rs model.Results) bool {
	if _, unhealthy := Unhealthy(c, node, rs); unhealthy {
		return false
	}
	held, _ := heldBaseline(c, node)
	if held != nil && len(held.Hidden()) < len(c.History.Machines[node].Baseline.Hidden()) { // The drain still hides some sites.
		return false
	}
	look, _ := rs.Of(probeHeld, node)
	return held == nil || len(held.Recheck(ObservationIn(look), RulesOf(c))) == 0
}

// PlanReturn adds the end of a node's turn to a plan: the health check and the undrain steps. The other nodes don't matter.
func PlanReturn(p *model.Plan, c model.Cluster, node string) {
	const lastTurn = true
	p.Roll = &turn.Roll{Drained: []string{node}}
	p.Health = ChecklistOf(c, healthProbes(c)).Of(node)
	p.Steps = append(p.Steps, turnSteps(c, *p.Roll, Turn{Node: node}, lastTurn)...)
}
