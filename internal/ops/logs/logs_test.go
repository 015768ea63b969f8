package logs_test

import (
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

func TestLogsFindsTheNodes(t *testing.T) {
	const well = "10.0.0.10:\n  nats_server RUNNING\n10.0.0.12:\n  dea_ng RUNNING\n  fence RUNNING\n"
	for _, tt := range []struct{ text, processes, want string }{
		{"logs dea", well + "10.0.0.13:\n  dea_ng RUNNING\n", "dea 10.0.0.12, dea 10.0.0.13"},
		{"logs dea", well + "10.0.0.13:\n  dea_ng STOPPED\n  fence FATAL\n", "fence 10.0.0.13, dea 10.0.0.12"},
		{"logs dea", "kato is broken", "dea 10.0.0.12, dea 10.0.0.13"},
		{"logs fence", well, "fence 10.0.0.12, fence 10.0.0.13"},
		{"logs primary", well, "nats_server core"},
		{"logs kato", "", "kato core"},
		{"logs dea --node 10.0.0.11", "", "dea 10.0.0.11"},
	} {
		req, op := opstest.Parse(t, tt.text)
		plan, err := op.Plan(req, opstest.Cluster(), model.Results{{Key: "kato:processes", Node: model.Core, Output: []byte(tt.processes)}})
		opstest.Must(t, err)
		var got []string
		for _, s := range plan.Steps {
			got = append(got, s.Argv[len(s.Argv)-2]+" "+s.Node)
		}
		if strings.Join(got, ", ") != tt.want {
			t.Errorf("%s with %q reads %s, want %s", tt.text, tt.processes, got, tt.want)
		}
	}
}

// Secrets of several lines are masked by their first line, so the answer never begins in the middle of one.
func TestLogsShowsWholeEntries(t *testing.T) {
	for first, line := range map[string]string{"-----BEGIN RSA PRIVATE KEY-----": "MIIEow", "key: |": "  MIIEow"} {
		output := fmt.Sprintf("==> /s/logs/kato.log\nolder\n%s\n%s", first, strings.Repeat(line+"\n", 30))
		_, v := opstest.RunWithOutputs(t, opstest.Cluster(), "logs kato", opstest.Outputs{"logs": opstest.Success(output)})
		if !strings.HasPrefix(v.Report, "kato.log on the core:\n  "+first) || v.Whole {
			t.Errorf("whole %t:\n%s", v.Whole, v.Report)
		}
	}
}
