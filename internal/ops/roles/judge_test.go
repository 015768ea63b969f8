package roles_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/planning/probe"
)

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
		{"restart router", strings.NewReplacer("10.0.0.10", "127.0.0.1", "router RUNNING", "router FATAL").Replace(opstest.AllRunning),
			"router on 10.0.0.10 is FATAL", 0}, // another name of the core
	} {
		d, err := opstest.Execute(t, opstest.Cluster(), tt.text, opstest.Kato{"core$ kato status": {Output: opstest.AllRunning}, opstest.HistoryCommand: {Output: opstest.HistoryBefore}, "core$ kato restart dea --node 10.0.0.12": {}, "core$ kato restart dea --node 10.0.0.13": {},
			"core$ kato stop dea --node 10.0.0.12": {}, "core$ kato stop dea --node 10.0.0.13": {}, "core$ kato restart router": {}})
		opstest.Must(t, err)
		got, err := probe.RolesDownAgain(opstest.Cluster(), d.Plan, model.Results{{Key: "roles", Exit: tt.exit, Output: []byte(tt.status)}})
		if got != tt.want || err != nil != (tt.exit != 0) {
			t.Errorf("%s: %q, not %q", tt.text, got, tt.want)
		}
	}
}
