package alspatch_test

import (
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/planning/probe"
	"alsbot/sim/node"
)

func TestOtherNodesWaitForTheAppsOfTheFirstDEA(t *testing.T) {
	t.Parallel()
	const text = "patch install dea-memory-usage-reporting --first"
	b := opstest.Simulate(t, node.ALS13)
	_, op := opstest.Parse(t, text)
	plan, _ := b.PlanAndVerify(t, map[string]model.Result{}, text)
	first := b.Run(t, plan.Steps[0])
	opstest.Must(t, b.Nodes.SetRole(first.Node, "dea", "RUNNING"))
	for lost, want := range map[string]string{"shop": "only 5 of 6 instances of apps are back", "": ""} {
		opstest.Must(t, b.Nodes.Fault("redeploy", lost))
		rs := model.Results{first}
		for _, s := range append(probe.RoleProbes(b.Cluster), plan.Between...) {
			rs = append(rs, b.Run(t, s))
		}
		if why, waits := op.Holds(b.Cluster, plan, plan.Steps[0], rs); why != want || waits != (want != "") {
			t.Errorf("without %q: %q, waits: %t", lost, why, waits)
		}
	}
}
