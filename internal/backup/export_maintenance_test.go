package backup_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/opstest"
)

func TestExportMaintenance(t *testing.T) {
	dir := t.TempDir()
	const get = "config get cloud_controller_ng maintenance_mode"
	for _, was := range []string{"true", "false"} {
		req, err := grammar.Parse("export cluster "+dir+"/b.tgz --maintenance", ops.Operations)
		opstest.Must(t, err)
		op, _ := ops.Operations.Find(req.Operation)
		c := opstest.Cluster()
		checks, err := op.Checks(req, c)
		opstest.Must(t, err)
		rs := model.Results{opstest.RunScript(t, []string{"/bin/sh"}, checks[0])}
		if strings.Join(checks[1].Argv[1:], " ") != get {
			t.Fatalf("checks: %v", checks[1])
		}
		rs = append(rs, model.Result{Key: checks[1].Key, Node: model.Core, Output: []byte(was + "\n")})
		plan, err := op.Plan(req, c, rs)
		opstest.Must(t, err)
		last := plan.Steps[len(plan.Steps)-1]
		off := last.Always && strings.Join(last.Argv, " ") == "kato config set cloud_controller_ng maintenance_mode false"
		if off != (was == "false") || (len(plan.Steps) == 5) != (was == "true") {
			t.Errorf("it was %s: %d steps, the last is %v", was, len(plan.Steps), last.Argv)
		}
		if was == "true" {
			continue
		}
		v := op.Judge(req, c, plan, append(rs, last.Result(), model.Result{Key: "maintenance-after", Node: model.Core, Output: []byte("true\n")}))
		if v.Outcome != model.Failed || !strings.Contains(v.Summary, "Maintenance mode is still on") || !strings.Contains(v.Next.Text, "maintenance off @prod") {
			t.Errorf("left on: %s %s, %s", v.Outcome, v.Summary, v.Next.Text)
		}
	}
}
