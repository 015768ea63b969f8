package alspatch_test

import (
	"fmt"
	"reflect"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

// Severities are counted by their word. Anything else is unknown, and urgent.
func TestPatchesBySeverity(t *testing.T) {
	list := "7 updates available to be installed.\n\nKnown updates:\n"
	for i, s := range []string{"required", "Optional", "optional", "recommended", "critical", "see note 5", "n/a"} {
		list += fmt.Sprintf("  p%d: x\n    roles affected: dea\n    severity: %s\n", i, s)
	}
	_, v := opstest.RunWithOutputs(t, opstest.Cluster(), "patch status", opstest.Outputs{"patches": opstest.Success(list)})
	want := &model.PatchCount{Waiting: 7, Urgent: 4, Severities: map[string]int{"required": 1, "optional": 2, "recommended": 1, "critical": 1, "unknown": 2},
		Names: []string{"p0", "p1", "p2", "p3", "p4", "p5", "p6"}, Mild: []string{"p1", "p2", "p3"}}
	if !reflect.DeepEqual(v.Data.Patches, want) {
		t.Errorf("got %+v", v.Data.Patches)
	}
}
