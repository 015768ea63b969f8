package roles_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/planning/impact"
)

// After a stop of everything, kato may list the core alone: the others are still stopped then,
// and a start of all says so. It says that it leaves roles alone only of those that it leaves.
func TestAStartThatCannotSeeAllNodes(t *testing.T) {
	op, _ := ops.Operations.Find("start")
	c := opstest.Cluster()
	c.Nodes = c.Nodes[:1]
	stopped := strings.ReplaceAll(opstest.AllRunning, "RUNNING", "STOPPED")
	after := strings.Replace(stopped, "base STOPPED\n  controller STOPPED\n  primary STOPPED\n  router STOPPED", "base RUNNING\n  controller RUNNING\n  primary RUNNING\n  router RUNNING", 1)
	_, v := opstest.RunWithJudge(t, c, "start", opstest.Outputs{"jobs": opstest.Success(opstest.IdleProcesses), "roles": {Exit: 1},
		"start:10.0.0.10": opstest.Success(""), "roles-after": opstest.Success(after)}, opstest.WholeVerdict(op))
	if v.Outcome != model.Failed || !strings.Contains(v.Summary, "base didn't start on 10.0.0.11") {
		t.Errorf("%s: %s", v.Outcome, v.Summary)
	}
	told := opstest.DescribePlan(t, c, "start", opstest.Kato{"core$ kato status": {Output: stopped}})
	if strings.Count(told, "core$ kato start") != 4 || strings.Contains(told, "leaves their roles alone") {
		t.Error(told)
	}
}

// A core that was away leaves roles of other nodes FATAL, and a change that worked is no good
// news then. What is stopped stays unsaid: somebody has stopped it.
func TestWhatElseDoesNotRun(t *testing.T) {
	after := func(state string) opstest.Outputs {
		return opstest.Outputs{"jobs": opstest.Success(opstest.IdleProcesses), "roles": opstest.Success(opstest.AllRunning),
			"history": opstest.Success(opstest.HistoryBefore), "restart:10.0.0.10": opstest.Success(""),
			"history-after": opstest.Success(opstest.HistoryAfter("kato restart router", "succeeded")), "roles-after": opstest.Success(strings.Replace(opstest.AllRunning, "Node 10.0.0.13\n  base RUNNING\n  dea RUNNING", "Node 10.0.0.13\n  base RUNNING\n  dea "+state, 1))}
	}
	op, _ := ops.Operations.Find("restart")
	for state, want := range map[string]string{"RUNNING": "", "STOPPED": "dea on 10.0.0.13 is stopped", "FATAL": "dea on 10.0.0.13 is FATAL"} {
		_, v := opstest.RunWithJudge(t, opstest.Cluster(), "restart router", after(state), opstest.WholeVerdict(op))
		if v.Outcome != model.Succeeded || !strings.Contains(v.Summary, want) || v.Concern != (want != "") {
			t.Errorf("%s: %s %t %s; %s", state, v.Outcome, v.Concern, v.Summary, v.Next.Text)
		}
		_, v = opstest.RunWithJudge(t, opstest.Cluster(), "restart router", after(state).With(opstest.Outputs{"restart:10.0.0.10": opstest.Failure(1, "boom\n"), "history-after": opstest.Success(opstest.HistoryBefore)}), opstest.WholeVerdict(op))
		if v.Outcome != model.Failed || !strings.Contains(v.Summary, want) {
			t.Errorf("%s, after a failure: %s %s", state, v.Outcome, v.Summary)
		}
	}
}

// A role that was in kato's status before a change and isn't afterwards is named, unless the
// change was about it.
func TestRolesThatAreGone(t *testing.T) {
	t.Parallel()
	without := func(lines string) opstest.Kato {
		return opstest.Kato{"core$ kato status": {Output: strings.Replace(opstest.AllRunning, lines, "", 1)}}
	}
	const restart = "kato restart dea --node 10.0.0.12"
	all := opstest.Kato{"core$ kato status": {Output: opstest.AllRunning}, opstest.HistoryCommand: {Output: opstest.HistoryBefore},
		"core$ " + restart: {}}
	for _, tt := range []struct {
		name          string
		before, after opstest.Kato
		want          string
	}{
		{"none", nil, nil, ""},
		{"one", nil, without("  mysql RUNNING\n"), "mysql on 10.0.0.11 is missing from kato's status"},
		{"it wasn't there before", without("  mysql RUNNING\n"), without("  mysql RUNNING\n"), ""},
		{"a node", nil, without("Node 10.0.0.13\n  base RUNNING\n  dea RUNNING\n"), "base on 10.0.0.13 is missing from kato's status, was running; dea on 10.0.0.13"},
	} {
		d, err := opstest.Execute(t, opstest.Cluster(), "restart dea --node 10.0.0.12", all.With(tt.before))
		opstest.Must(t, err)
		impact.AddRestart(&d.Plan, d.Cluster, d.Results)
		d.Operation.Judge = opstest.WholeVerdict(d.Operation)
		v := d.Judge(t, all.With(tt.after).With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter(restart, "succeeded")}}))
		if !strings.Contains(v.Summary, tt.want) || v.Outcome != model.Succeeded || v.Concern != (tt.want != "") {
			t.Errorf("%s: %t: %s", tt.name, v.Concern, v.Summary)
		}
	}
}
