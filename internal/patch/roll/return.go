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

// Unhealthy returns a finding that stops a plan if a node isn't healthy. rs must contain the results of ChecksOf.
func Unhealthy(c model.Cluster, node string, rs model.Results) (f model.Finding, unhealthy bool) {
	health := ChecklistOf(c, healthProbes(c)).Read(rs, node)[node]
	unhealthy = health.Why != ""

	// A node that passes its checks may still lack a service, a port or a mount that it had before an earlier run failed there.
	if finding, lacks := stillLacking(c, rs, node); lacks && !unhealthy {
		return finding, true
	}

	f = model.Finding{Level: model.Stop, Key: FindingUnhealthy, Subjects: []string{node}, Text: health.clause(node), Fix: health.Fix}
	return f, unhealthy
}

// HasRecovered reports whether a node works again after a run failed there. It must be healthy, have the services and sites that it had
// before that run, and be in no crash loop. rs must contain the results of ChecksOf.
func HasRecovered(c model.Cluster, node string, rs model.Results) bool {
	if _, unhealthy := Unhealthy(c, node, rs); unhealthy {
		return false
	}

	held, _ := heldBaseline(c, node)
	// Nothing is stored about the node's earlier state, so its health decides.
	if held == nil {
		return true
	}

	// While the node is drained, held lacks the sites that answer only in service. Nothing shows then that they work again.
	drainHidesSites := len(held.Hidden()) < len(c.History.Machines[node].Baseline.Hidden())
	if drainHidesSites {
		return false
	}

	result, _ := rs.Of(probeHeld, node)
	return len(held.Recheck(ObservationIn(result), RulesOf(c))) == 0
}

// PlanReturn adds the end of a node's turn to a plan: the health check and the undrain steps. The other nodes don't matter.
func PlanReturn(p *model.Plan, c model.Cluster, node string) {
	const lastTurn = true
	p.Roll = &turn.Roll{Drained: []string{node}}
	p.Health = ChecklistOf(c, healthProbes(c)).Of(node)
	p.Steps = append(p.Steps, turnSteps(c, *p.Roll, Turn{Node: node}, lastTurn)...)
}
