package status_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

func TestLooks(t *testing.T) {
	opstest.RunCases(t, []opstest.Case{
		{Name: "inspect", Command: "inspect", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"kato:inspect": opstest.Success("system/disk_space      ok\nroles/processes        ok\n2 tests run, 0 failed\n")},
			Plan:    "", Outcome: model.Succeeded, Summary: "All 2 tests passed."},
		{Name: "inspect, failed", Command: "inspect", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"kato:inspect": opstest.Failure(1,
				"system/disk_space      FAILED\n    only 3 MB free\nroles/processes        ok\n2 tests run, 1 failed\n")},
			Plan: "", Outcome: model.Succeeded, Summary: "1 of 2 tests failed: system/disk_space."},
		{Name: "inspect, nothing", Command: "inspect", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"kato:inspect": opstest.Success("")}, Plan: "", Outcome: model.Failed, Summary: "couldn't be read"},
		{Name: "history", Command: "history", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"kato:history": opstest.Success(`[{"command":"kato start","status":"succeeded","node":"10.0.0.10"}]`)},
			Plan:    "core$ kato history --json", Outcome: model.Succeeded, Summary: "1 action."},
		{Name: "info", Command: "info --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"kato:info": opstest.Success("assigned roles:\n  dea\n")}, Plan: "core$ kato info --node 10.0.0.12",
			Outcome: model.Succeeded, Summary: "2 lines."},
		{Name: "info, no kato", Command: "info", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"kato:info": opstest.Failure(127, "")}, Plan: "", Outcome: model.Failed,
			Summary: "not found on the core"},
		{Name: "roles", Command: "roles mysql", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"kato:roles": opstest.Success("mysql: mysql_node\n")}, Plan: "core$ kato role info mysql",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "processes", Command: "processes", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"nodes": opstest.Success("10.0.0.10 base\n10.0.0.12 base\n"), "kato:processes": opstest.Success("10.0.0.10\nrouter2g                       RUNNING\n10.0.0.12\ndea_ng                         STOPPED\n")},
			Plan:    "core$ kato process list --cluster", Outcome: model.Succeeded,
			Summary: "1 of 2 processes isn't running: dea_ng on 10.0.0.12 is STOPPED."},
		{Name: "processes of a lost node", Command: "processes", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"nodes": opstest.Success("10.0.0.10 base\n10.0.0.12 base\n"), "kato:processes": opstest.Success("10.0.0.10\nrouter2g                       RUNNING\n10.0.0.12\napptail                        UNREACHABLE\ndea_ng                         UNREACHABLE\nfence                          FATAL\n")},
			Plan:    "core$ kato process list --cluster", Outcome: model.Succeeded,
			Summary: "3 of 4 processes aren't running: fence on 10.0.0.12 is FATAL; apptail, dea_ng on 10.0.0.12 are UNREACHABLE."},
	})
}

// A read of each node is its words and a reader of one answer.
func TestUptime(t *testing.T) {
	t.Parallel()
	const up = " 12:00:01 up 12 days,  3:04,  1 user,  load average: 0.10, 0.12, 0.09\n"
	opstest.RunCases(t, []opstest.Case{
		{Name: "all", Command: "uptime", Cluster: opstest.Cluster(), Outputs: opstest.Outputs{"uptime": opstest.Success(up)},
			Plan: "10.0.0.12$ uptime", Outcome: model.Succeeded, Summary: "All 4 nodes answered."},
		{Name: "none", Command: "uptime", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"uptime": opstest.Failure(127, "uptime: not found\n")}, Plan: "", Outcome: model.Failed,
			Summary: "4 nodes didn't answer."},
	})
}

func TestReads(t *testing.T) {
	k := opstest.Kato{"core$ kato status": {Output: opstest.AllRunning}, "core$ kato version": {Output: "3.4.2\n"},
		"core$ kato config get cloud_controller_ng maintenance_mode": {Output: "true\n"}}
	for text, want := range map[string]string{
		"status": "All 13 roles on 4 nodes are running.", "nodes": "4 nodes.", "version": "kato 3.4.2, which behaves as als11.", "maintenance status": "Maintenance mode is on.",
	} {
		_, v, err := opstest.RunWithKato(t, opstest.Cluster(), text, k, nil)
		if err != nil || v.Outcome != model.Succeeded || v.Summary != want {
			t.Errorf("%s: got %s %q, %v", text, v.Outcome, v.Summary, err)
		}
	}
	_, v, _ := opstest.RunWithKato(t, opstest.Cluster(), "status", opstest.KatoWithRole("dea", "FATAL"), nil)
	if v.Summary != "1 of 13 roles isn't running. 10.0.0.12: dea is FATAL." || !v.Concern || v.Data.Roles.Down != 1 {
		t.Errorf("got %q", v.Summary)
	}
}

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
		_, v := opstest.RunWithOutputs(t, opstest.Cluster(), "status",
			opstest.Outputs{"nodes": opstest.Success(tt.nodes), "roles": opstest.Success(tt.status)})
		if v.Outcome != tt.outcome || v.Concern != tt.concern || !strings.Contains(v.Summary, tt.summary) {
			t.Errorf("%s: %s, %t: %s", tt.name, v.Outcome, v.Concern, v.Summary)
		}
	}
}
