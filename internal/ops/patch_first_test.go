package ops_test

import (
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/sim/node"
)

func TestOtherNodesWaitForTheAppsOfTheFirstDEA(t *testing.T) {
	t.Parallel()
	const text = "patch install dea-memory-usage-reporting --first"
	b := newBench(t, node.ALS13)
	_, op := asked(t, text)
	plan, _ := b.planned(t, map[string]model.Result{}, text)
	first := b.run(t, plan.Steps[0])
	must(t, b.sim.SetRole(first.Node, "dea", "RUNNING"))
	for lost, want := range map[string]string{"shop": "only 5 of 6 instances of apps are back", "": ""} {
		must(t, b.sim.Fault("redeploy", lost))
		rs := model.Results{first}
		for _, s := range append(probe.RoleProbes(b.c), plan.Between...) {
			rs = append(rs, b.run(t, s))
		}
		if why, waits := op.Holds(b.c, plan, plan.Steps[0], rs); why != want || waits != (want != "") {
			t.Errorf("without %q: %q, waits: %t", lost, why, waits)
		}
	}
}
