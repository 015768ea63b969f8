package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/verdicts"
	"alsbot/internal/planning/impact"
)

// After a stop of everything, kato may list the core alone: the others are still stopped then,
// and a start of all says so. It says that it leaves roles alone only of those that it leaves.
func TestAStartThatCannotSeeAllNodes(t *testing.T) {
	op, _ := ops.Operations.Find("start")
	c := testCluster()
	c.Nodes = c.Nodes[:1]
	stopped := strings.ReplaceAll(running, "RUNNING", "STOPPED")
	after := strings.Replace(stopped, "base STOPPED\n  controller STOPPED\n  primary STOPPED\n  router STOPPED", "base RUNNING\n  controller RUNNING\n  primary RUNNING\n  router RUNNING", 1)
	_, v := tellWith(t, c, "start", said{"jobs": out(idle), "roles": {Exit: 1}, "start:10.0.0.10": out(""), "roles-after": out(after)}, concluding(op))
	if v.Outcome != model.Failed || !strings.Contains(v.Summary, "base didn't start on 10.0.0.11") {
		t.Errorf("%s: %s", v.Outcome, v.Summary)
	}
	told := planned(t, c, "start", replies{"core$ kato status": {stopped, 0}})
	if strings.Count(told, "core$ kato start") != 4 || strings.Contains(told, "leaves their roles alone") {
		t.Error(told)
	}
}

// A core that was away leaves roles of other nodes FATAL, and a change that worked is no good
// news then. What is stopped stays unsaid: somebody has stopped it.
func TestWhatElseDoesNotRun(t *testing.T) {
	after := func(state string) said {
		return said{"jobs": out(idle), "roles": out(running), "history": out(started), "restart:10.0.0.10": out(""),
			"history-after": out(history("kato restart router", "succeeded")), "roles-after": out(strings.Replace(running, "Node 10.0.0.13\n  base RUNNING\n  dea RUNNING", "Node 10.0.0.13\n  base RUNNING\n  dea "+state, 1))}
	}
	op, _ := ops.Operations.Find("restart")
	for state, want := range map[string]string{"RUNNING": "", "STOPPED": "dea on 10.0.0.13 is stopped", "FATAL": "dea on 10.0.0.13 is FATAL"} {
		_, v := tellWith(t, testCluster(), "restart router", after(state), concluding(op))
		if v.Outcome != model.Succeeded || !strings.Contains(v.Summary, want) || v.Concern != (want != "") {
			t.Errorf("%s: %s %t %s; %s", state, v.Outcome, v.Concern, v.Summary, v.Next.Text)
		}
		_, v = tellWith(t, testCluster(), "restart router", after(state).with(said{"restart:10.0.0.10": failed(1, "boom\n"), "history-after": out(started)}), concluding(op))
		if v.Outcome != model.Failed || !strings.Contains(v.Summary, want) {
			t.Errorf("%s, after a failure: %s %s", state, v.Outcome, v.Summary)
		}
	}
}

// A role that was in kato's status before a change and isn't afterwards is named, unless the
// change was about it.
func TestRolesThatAreGone(t *testing.T) {
	t.Parallel()
	without := func(lines string) replies {
		return replies{"core$ kato status": {strings.Replace(running, lines, "", 1), 0}}
	}
	const restart = "kato restart dea --node 10.0.0.12"
	all := replies{"core$ kato status": {running, 0}, historyLine: {started, 0}, "core$ " + restart: {}}
	for _, tt := range []struct {
		name          string
		before, after replies
		want          string
	}{
		{"none", nil, nil, ""},
		{"one", nil, without("  mysql RUNNING\n"), "mysql on 10.0.0.11 is missing from kato's status"},
		{"it wasn't there before", without("  mysql RUNNING\n"), without("  mysql RUNNING\n"), ""},
		{"a node", nil, without("Node 10.0.0.13\n  base RUNNING\n  dea RUNNING\n"), "base on 10.0.0.13 is missing from kato's status, was running; dea on 10.0.0.13"},
	} {
		d, err := begin(t, testCluster(), "restart dea --node 10.0.0.12", all.with(tt.before))
		must(t, err)
		impact.AddRestart(&d.plan, d.c, d.rs)
		d.op.Judge = concluding(d.op)
		v := d.judge(t, all.with(tt.after).with(replies{historyLine: {history(restart, "succeeded"), 0}}))
		if !strings.Contains(v.Summary, tt.want) || v.Outcome != model.Succeeded || v.Concern != (tt.want != "") {
			t.Errorf("%s: %t: %s", tt.name, v.Concern, v.Summary)
		}
	}
}

// A role that somebody has stopped, and that kato starts along with others, is named.
func TestRolesThatARunHasStarted(t *testing.T) {
	t.Parallel()
	stopped := replies{"core$ kato status": {strings.Replace(running, "Node 10.0.0.13\n  base RUNNING\n  dea RUNNING", "Node 10.0.0.13\n  base RUNNING\n  dea STOPPED", 1), 0}}
	unlisted := replies{"core$ kato status": {strings.Replace(running, "  mysql RUNNING\n", "", 1), 0}}
	for _, tt := range []struct {
		before replies
		want   string
	}{{nil, ""}, {unlisted, ""}, {stopped, "Started along, though stopped before: dea on 10.0.0.13."}} {
		d, err := begin(t, testCluster(), "patch install dea-memory", fresh().with(tt.before))
		must(t, err)
		impact.AddRestart(&d.plan, d.c, d.rs)
		d.op.Judge = concluding(d.op)
		v := d.judge(t, patched().with(replies{historyLine: {history("kato patch install dea-memory", "succeeded"), 0}}))
		if v.Outcome != model.Succeeded || !strings.Contains(v.Summary, tt.want) {
			t.Errorf("%s: %s", v.Outcome, v.Summary)
		}
	}
}

// Only the roles that were shown stop for a relocation, and no data moves under one that somebody
// has started since.
func TestRelocationUnderARoleThatWasStarted(t *testing.T) {
	t.Parallel()
	op, _ := ops.Operations.Find("relocate services")
	c := testCluster()
	plan := model.Plan{Operation: op.Name, Effect: model.Restart}
	must(t, plan.Roles.UnmarshalText([]byte("base@10.0.0.11")))
	down := strings.NewReplacer("Node 10.0.0.11\n  base RUNNING\n  filesystem RUNNING\n  mysql RUNNING\n  postgresql RUNNING\n  redis RUNNING", "Node 10.0.0.11\n  base STOPPED\n  filesystem STOPPED\n  mysql MYSQL\n  postgresql STOPPED\n  redis STOPPED").Replace(running)
	for state, want := range map[string]string{"STOPPED": "", "RUNNING": "not stopped: mysql on 10.0.0.11 is RUNNING"} {
		why, _ := op.Holds(c, plan, model.Step{Key: "stop-node", Node: "10.0.0.11"}, model.Results{{Key: "roles", Node: model.Core, Output: []byte(strings.Replace(down, "MYSQL", state, 1))}})
		if why != want {
			t.Errorf("%s: %q", state, why)
		}
	}
}

// concluding returns a Judge that gives an operation's whole verdict, as the worker does.
func concluding(op model.Operation) func(model.Request, model.Cluster, model.Plan, model.Results) model.Verdict {
	return func(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
		return verdicts.Conclude(op, r, c, p, rs)
	}
}
