package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/sim/katotest"
)

// A micro cloud knows itself as 127.0.0.1. alsbot must never connect there,
// since that is its own host.
func TestMicroCloud(t *testing.T) {
	c := opstest.Cluster()
	c.Nodes = []kato.Node{{IP: "127.0.0.1", Roles: []string{"base", "controller", "dea", "filesystem", "mysql", "primary", "router"}}}
	if !c.Micro() || c.CoreIP() != "127.0.0.1" {
		t.Errorf("micro %v, core %s", c.Micro(), c.CoreIP())
	}
	status := "Node 127.0.0.1\n  base RUNNING\n  controller RUNNING\n  dea RUNNING\n  filesystem RUNNING\n  mysql RUNNING\n  primary RUNNING\n  router RUNNING\n"
	k := opstest.Kato{opstest.PatchesJSONCommand: {Output: "[]"}, "core$ kato status": {Output: status},
		"core$ kato patch status": {Output: katotest.PatchesC}, opstest.HistoryCommand: {Output: opstest.HistoryBefore}}
	for text, want := range map[string]string{
		"restart dea":                    "core$ kato restart dea\n",
		"restart dea --node 127.0.0.1":   "core$ kato restart dea\n",
		"patch install":                  "roles that restart=controller on 127.0.0.1; router on 127.0.0.1",
		"patch install --only-this-node": "core$ kato patch install --local\n",
	} {
		if got := opstest.DescribePlan(t, c, text, k); !strings.Contains(got, want) {
			t.Errorf("%s: want %q in:\n%s", text, want, got)
		}
	}
	req, op := opstest.Parse(t, "export cluster")
	plan, err := op.Plan(req, c, model.Results{{Key: "target", Node: model.Core, Output: []byte("dir=/home/helion\nreal=/home/helion\nstate=writable\ntarget=absent\ntemp=absent\nfree=100000000000\nmount=/\n")}})
	opstest.Must(t, err)
	if len(plan.Steps) < 2 || plan.Steps[1].Node != model.Core || plan.Steps[1].Line() != "kato data export --only-this-node /home/helion/.alsbot-k3v9t2/archive.tgz" {
		t.Errorf("steps: %+v, %+v", plan.Steps, plan.Findings)
	}
}
