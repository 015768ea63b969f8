package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/planning/probe"
)

// kato's status is held against its list of nodes, also where there is only
// one node, which kato may not name.
func TestStatusIsHeldAgainstTheNodes(t *testing.T) {
	t.Parallel()
	const one, two = "10.0.0.10 base router\n", "10.0.0.10 base router\n10.0.0.11 base\n"
	const unnamed, named, both = "  base RUNNING\n  router RUNNING\n", "Node 10.0.0.10\n  base RUNNING\n  router RUNNING\n", "Node 10.0.0.10\n  base RUNNING\n  router RUNNING\nNode 10.0.0.11\n  base RUNNING\n"
	for _, tt := range []struct {
		name, nodes, status string
		outcome             model.Outcome
		concern             bool
		summary             string
	}{
		{"the only node", one, named, model.Succeeded, false, "All 2 roles on 1 node are running."},
		{"the only node, unnamed", one, unnamed, model.Succeeded, false, "All 2 roles on 1 node are running."},
		{"the only node lacks a role", one, "Node 10.0.0.10\n  base RUNNING\n", model.Failed, false, "kato's status doesn't show roles that are in its list of nodes: router on 10.0.0.10"},
		{"a node more than is listed", one, both, model.Succeeded, true, "In kato's status but not in its list of nodes: 10.0.0.11."},
		{"a node more than two", two, both + "Node 10.0.0.12\n  base RUNNING\n", model.Succeeded, true, "In kato's status but not in its list of nodes: 10.0.0.12."},
		{"a node less", two, named, model.Failed, false, "kato's status doesn't show 1 of 2 nodes: 10.0.0.11"},
		{"both nodes", two, both, model.Succeeded, false, "All 3 roles on 2 nodes are running."},
		{"no list of nodes", "", both, model.Failed, false, "alsbot couldn't check whether these are all nodes"},
	} {
		_, v := opstest.RunWithOutputs(t, opstest.Cluster(), "status", opstest.Outputs{"nodes": opstest.Success(tt.nodes), "roles": opstest.Success(tt.status)})
		if v.Outcome != tt.outcome || v.Concern != tt.concern || !strings.Contains(v.Summary, tt.summary) {
			t.Errorf("%s: %s, %t: %s", tt.name, v.Outcome, v.Concern, v.Summary)
		}
	}
}

// What has fallen since a run is told, unless the run was to stop it.
func TestFallen(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		text, status, want string
		exit               int
	}{
		{"restart dea", opstest.AllRunning, "", 0},
		{"restart dea", strings.Replace(opstest.AllRunning, "dea RUNNING", "dea FATAL", 1), "dea on 10.0.0.12 is FATAL", 0},
		{"restart dea", strings.Replace(opstest.AllRunning, "dea RUNNING", "dea STARTING", 1), "", 0},
		{"restart dea", strings.Replace(opstest.AllRunning, "router RUNNING", "router FATAL", 1), "", 0},
		{"restart dea", strings.Replace(opstest.AllRunning, "dea RUNNING", "dea FATAL", 1), "", 1},
		{"stop dea", strings.Replace(opstest.AllRunning, "dea RUNNING", "dea STOPPED", 1), "", 0},
		{"restart router", strings.NewReplacer("10.0.0.10", "127.0.0.1", "router RUNNING", "router FATAL").Replace(opstest.AllRunning), "router on 10.0.0.10 is FATAL", 0}, // another name of the core
	} {
		d, err := opstest.Execute(t, opstest.Cluster(), tt.text, opstest.Kato{"core$ kato status": {Output: opstest.AllRunning}, opstest.HistoryCommand: {Output: opstest.HistoryBefore}, "core$ kato restart dea --node 10.0.0.12": {}, "core$ kato restart dea --node 10.0.0.13": {},
			"core$ kato stop dea --node 10.0.0.12": {}, "core$ kato stop dea --node 10.0.0.13": {}, "core$ kato restart router": {}})
		opstest.Must(t, err)
		got, err := probe.Fallen(opstest.Cluster(), d.Plan, model.Results{{Key: "roles", Exit: tt.exit, Output: []byte(tt.status)}})
		if got != tt.want || err != nil != (tt.exit != 0) {
			t.Errorf("%s: %q, not %q", tt.text, got, tt.want)
		}
	}
}
