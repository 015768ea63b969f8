package roles_test

import (
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

// Tests of start, stop and restart.

func TestTurns(t *testing.T) {
	all := opstest.Kato{
		"core$ kato status":                       {Output: opstest.AllRunning},
		opstest.HistoryCommand:                    {Output: opstest.HistoryBefore},
		"core$ kato restart dea --node 10.0.0.12": {}, "core$ kato restart dea --node 10.0.0.13": {}, "core$ kato stop dea --node 10.0.0.12": {}, "core$ kato stop dea --node 10.0.0.13": {}, "core$ kato stop router": {},
		"core$ kato stop": {}, "core$ kato stop --node 10.0.0.11": {}, "core$ kato stop --node 10.0.0.12": {}, "core$ kato stop --node 10.0.0.13": {},
		"core$ kato start dea --node 10.0.0.12": {}, "core$ kato stop mysql --node 10.0.0.11": {},
	}
	restarted := func(entries ...string) opstest.Kato {
		text := strings.TrimSuffix(opstest.HistoryBefore, "]")
		for i, e := range entries {
			command, status, _ := strings.Cut(e, ": ")
			text += fmt.Sprintf(`,{"time":"2026-11-23T04:00:0%dZ","command":%q,"status":%q}`, i, command, status)
		}
		return all.With(opstest.Kato{opstest.HistoryCommand: {Output: text + "]"}})
	}
	const on12, on13 = "kato restart dea --node 10.0.0.12", "kato restart dea --node 10.0.0.13"
	both := restarted(on12+": succeeded", on13+": succeeded")
	stoppedAll := opstest.Kato{"core$ kato status": {Output: strings.ReplaceAll(opstest.AllRunning, "RUNNING", "STOPPED")}}
	deaDown := opstest.KatoWithRole("dea", "STOPPED")
	busy := opstest.Kato{"core" + opstest.ProcessesCommand: {Output: opstest.ExportProcess}}
	for _, tt := range []struct {
		name, text    string
		before, after opstest.Kato
		outcome       model.Outcome
		summary       string
		finding       string
	}{
		{"restart", "restart dea", all, both, model.Succeeded, "Restarted: dea on 10.0.0.12, 10.0.0.13", "dea stops: apps there go down"},
		{"restart what was stopped", "restart dea", all.With(deaDown), both, model.Succeeded, "Restarted",
			"stopped now, and the restart starts them: dea on 10.0.0.12"},
		{"restart, not up", "restart dea", all, both.With(opstest.KatoWithRole("dea", "FATAL")), model.Failed,
			"dea didn't come back on 10.0.0.12", ""},
		{"restart, one node fails", "restart dea", all.With(opstest.Kato{"core$ " +
			on12: {Output: "Error: no route to host", Exit: 1}}), both,
			model.Failed, "failed on 10.0.0.12", ""},
		{"restart, both nodes fail", "restart dea", all.With(opstest.Kato{"core$ " + on12: {Output: "boom", Exit: 1},
			"core$ " + on13: {Output: "boom", Exit: 1}}), both, model.Failed, "failed on 10.0.0.12", ""},
		{"restart asks", "restart dea", all.With(opstest.Kato{"core$ " + on13: {Output: "[sudo] password for helion: "}}), both,
			model.Failed,
			"kato restart hung at a prompt", ""},
		{"restart, one fails and one starts", "restart dea", all.With(opstest.Kato{"core$ " + on13: {Output: "boom", Exit: 1}}),
			both.With(opstest.KatoWithRole("dea", "STARTING")), model.Waiting, "failed on 10.0.0.13", ""},
		{"restart, a lie", "restart dea", all, all, model.Failed, "restart on 10.0.0.12, 10.0.0.13", ""},
		{"restart, half a lie", "restart dea", all, restarted(on12 + ": succeeded"), model.Failed, "restart on 10.0.0.13", ""},
		{"restart, denied", "restart dea", all, restarted(on12+": succeeded", on13+": failed"), model.Failed, "failed on 10.0.0.13", ""},
		{"restart, no history", "restart dea", all, all.With(opstest.Kato{opstest.HistoryCommand: {Output: "Usage: kato", Exit: 1}}),
			model.Unconfirmed, "whether dea restarted on 10.0.0.12, 10.0.0.13", ""},
		{"restart, no history before", "restart dea", all.With(opstest.Kato{opstest.HistoryCommand: {Output: "", Exit: 1}}), both,
			model.Unconfirmed, "Not confirmed: ", ""},
		{"restart, a strange history", "restart dea", all, restarted(on12+": succeeded", on13+": done"), model.Unconfirmed, "whether dea restarted on 10.0.0.13", ""},
		{"restart, as often as before", "restart dea", restarted(on12+": succeeded", on13+": succeeded"), restarted(on12+": succeeded", on13+": succeeded"), model.Failed, "restart on 10.0.0.12, 10.0.0.13", ""},
		{"restart, old entries went", "restart dea", restarted(on12+": succeeded", on13+": succeeded"), all.With(opstest.Kato{opstest.HistoryCommand: {Output: `[{"time":"2026-11-23T04:00:01Z","command":"kato restart","status":"succeeded"},
{"time":"2026-11-23T05:00:00Z","command":"kato restart","status":"succeeded"},{"time":"2026-11-23T05:00:00Z","command":"kato restart","status":"succeeded"}]`}}), model.Succeeded, "Restarted: dea on 10.0.0.12, 10.0.0.13", ""},
		{"stop", "stop dea --node 10.0.0.12", all, deaDown, model.Succeeded, "Stopped: dea on 10.0.0.12", ""},
		{"stop, a lie", "stop dea --node 10.0.0.12", all, all, model.Failed, "dea didn't stop on 10.0.0.12", ""},
		{"stop, one of two", "stop dea", all, opstest.Kato{"core$ kato status": {Output: strings.Replace(opstest.AllRunning, "dea RUNNING",
			"dea STOPPED", 1)}}, model.Failed, "dea didn't stop on 10.0.0.13", ""},
		{"stop, unseen", "stop dea", all, opstest.Kato{"core$ kato status": {Output: "", Exit: 1}}, model.Unconfirmed,
			"the state of dea is unknown", ""},
		{"stop, a node does not answer", "stop dea", all, opstest.KatoWithRole("dea", "UNREACHABLE"), model.Failed,
			"dea didn't stop on 10.0.0.13", ""},
		{"stop, no longer listed", "stop dea --node 10.0.0.12", all, opstest.Kato{"core$ kato status": {Output: strings.Replace(opstest.AllRunning, "  dea RUNNING\n", "", 1)}}, model.Waiting, "the state of dea is unknown", ""},
		{"restart, unseen", "restart dea", all, both.With(opstest.Kato{"core$ kato status": {Output: "", Exit: 1}}), model.Unconfirmed,
			"Restarted: dea on 10.0.0.12, 10.0.0.13", ""},
		{"stop the router", "stop router", all, opstest.KatoWithRole("router", "STOPPING"), model.Waiting,
			"router didn't stop on 10.0.0.10",
			"no app can be reached, until it starts again"},
		{"stop a shared process", "stop mysql", all, opstest.KatoWithRole("mysql", "STOPPED"), model.Succeeded, "Stopped: mysql",
			"may also interrupt postgresql, redis"},
		{"stop everything", "stop", all, stoppedAll, model.Succeeded, "Stopped: ", "this affects everything, on all 4 nodes"},
		{"start", "start dea --node 10.0.0.12", all.With(deaDown), all, model.Succeeded, "The role is running", ""},
		{"somebody else's job, start", "start dea --node 10.0.0.12", all.With(deaDown).With(busy), all, model.Succeeded,
			"The role is running",
			"`kato data export` is already running on the core, as process 4712"},
		{"somebody else's job, stop", "stop dea --node 10.0.0.12", all.With(busy), all.With(deaDown), model.Succeeded, "Stopped",
			"`kato data export` is already running on the core"},
		{"somebody else's job, restart", "restart dea", all.With(busy), both, model.Succeeded, "Restarted",
			"`kato data export` is already running on the core"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			plan, v, err := opstest.RunWithKato(t, opstest.Cluster(), tt.text, tt.before, tt.after)
			if err != nil {
				t.Fatal(err)
			}
			if v.Outcome != tt.outcome || !strings.Contains(v.Summary, tt.summary) {
				t.Errorf("got %s: %s\nnext: %s", v.Outcome, v.Summary, v.Next.Text)
			}
			found := tt.finding == ""
			for _, f := range plan.Findings {
				found = found || strings.Contains(f.Text, tt.finding)
			}
			if !found {
				t.Errorf("findings: %+v", plan.Findings)
			}
		})
	}
	if got := opstest.DescribePlan(t, opstest.Cluster(), "stop", all); !strings.HasSuffix(strings.Split(got, "roles=")[0], "core$ kato stop\n") {
		t.Errorf("the core does not stop last:\n%s", got)
	}
	for text, want := range map[string]string{
		"start dea":                 "nothing: these roles run already",
		"stop dae":                  "no node of the cluster has the role dae. Did you mean dea?",
		"stop dea --node 10.0.0.11": "node 10.0.0.11 doesn't have the role dea",
		"stop dea --node 10.0.0.99": "no node 10.0.0.99",
		"restart data-services":     "roles=filesystem on 10.0.0.11; mysql on 10.0.0.11; postgresql on 10.0.0.11; redis on 10.0.0.11",
	} {
		if got := opstest.DescribePlan(t, opstest.Cluster(), text, all); !strings.Contains(got, want) {
			t.Errorf("%s: want %q in:\n%s", text, want, got)
		}
	}
}
