package verdicts_test

import (
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/ops/verdicts"
)

// What a verification reads of the roles counts for monitoring only if it is of
// the whole cluster.
func TestAPartOfTheRolesIsNotCounted(t *testing.T) {
	t.Parallel()
	alone := opstest.Cluster()
	alone.Nodes = []kato.Node{{IP: model.Core}}
	part, _, _ := strings.Cut(opstest.AllRunning, "Node 10.0.0.12")
	for name, tt := range map[string]struct {
		c     model.Cluster
		after string
		want  string
	}{
		"all":                {opstest.Cluster(), opstest.AllRunning, "All 13 roles on 4 nodes are running."},
		"two of four nodes":  {opstest.Cluster(), part, ""},
		"a role is left out": {opstest.Cluster(), strings.Replace(opstest.AllRunning, "  mysql RUNNING\n", "", 1), ""},
		"no list of nodes":   {alone, part, ""},
	} {
		req, op := opstest.Parse(t, "start router")
		plan := model.Plan{Operation: op.Name, Format: 1, Effect: model.Restart}
		v := verdicts.Conclude(op, req, tt.c, plan, model.Results{{Key: "roles-after", Node: model.Core, Output: []byte(tt.after)}})
		got := ""
		if v.Data.Roles != nil {
			got = v.Data.Roles.Text
		}
		if got != tt.want {
			t.Errorf("%s: %q is counted", name, got)
		}
	}
}
