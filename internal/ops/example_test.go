package ops_test

import (
	"fmt"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
)

// A plan is made from a request, a cluster and the results of the checks. It is
// data: nothing has run on a node but the checks.
func ExampleOperation_plan() {
	cluster := model.Cluster{Name: "prod", Kato: "kato", Generation: model.ALS13, Nodes: []kato.Node{
		{IP: "10.0.0.10", Roles: []string{"base", "primary", "router"}},
		{IP: "10.0.0.12", Roles: []string{"base", "dea"}},
	}}
	answers := map[string]string{ // by the key of the step
		"roles":   "Node 10.0.0.10\n  base RUNNING\n  primary RUNNING\n  router RUNNING\nNode 10.0.0.12\n  base RUNNING\n  dea RUNNING\n",
		"history": "[]\n",
		"jobs":    "    1 /sbin/init\n",
	}
	req, _ := grammar.Parse("restart dea @prod", ops.Operations)
	op, _ := ops.Operations.Find(req.Operation)
	checks, _ := op.Checks(req, cluster)
	var seen model.Results
	for _, step := range checks {
		r := step.Result()
		r.Output = []byte(answers[step.Key])
		seen = append(seen, r)
	}
	plan, err := op.Plan(req, cluster, seen)
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(plan.Effect, plan.Findings[0].Text)
	fmt.Println(plan.Text())
	// Output:
	// restart dea stops: all apps are down, while it restarts
	// roles  dea on 10.0.0.12
	// 1. restart roles on 10.0.0.12, on core
	//    kato restart dea --node 10.0.0.12
	// Afterwards:
	//  - dea on 10.0.0.12: running
	//
	// Checked: no other kato job is running on the core.
}
