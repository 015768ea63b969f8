package monitor_test

import (
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

func TestMonitor(t *testing.T) {
	opstest.RunCases(t, []opstest.Case{
		{Name: "status", Command: "monitor status", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"agents": opstest.Success("agents=\n"), "agents@10.0.0.12": opstest.Success("agents= nrpe nrsysmond\n")},
			Plan:    "", Outcome: model.Succeeded, Summary: "3 of 4 nodes have no monitoring agent."},
		{Name: "a node is away", Command: "monitor status", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"agents": opstest.Success("agents=\n"), "agents@10.0.0.12": {Trouble: "no route"}}, Plan: "",
			Outcome: model.Failed, Summary: "1 node didn't answer."},
	})
	_, v := opstest.RunWithOutputs(t, opstest.Cluster(), "monitor nagios", nil)
	opstest.CheckGolden(t, "nagios.cfg", v.Report)
	alone := model.Cluster{Name: "x", Nodes: []kato.Node{{IP: model.Core}}}
	if words, _ := opstest.RunWithOutputs(t, alone, "monitor nagios", nil); !strings.Contains(words, "alsbot doesn't know the cluster's nodes") {
		t.Error(words)
	}
}
