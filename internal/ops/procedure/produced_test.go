package procedure_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/ops/procedure"
	"alsbot/internal/ops/verdicts"
)

// A file that is too large to be a backup is none, and people are told.
func TestAFileThatIsTooLargeIsNoBackup(t *testing.T) {
	t.Parallel()
	op := procedure.Procedure{Name: "customers dump", Effect: model.Change, Steps: []model.Task{{Name: "dump", On: model.Core, Run: []string{"pg_dump"}, Produces: "/mnt/nas/c-{RUN}.dump"}}}.Operation()
	c := opstest.Cluster()
	req := model.Request{Operation: op.Name}
	plan, err := op.Plan(req, c, nil)
	opstest.Must(t, err)
	for most, backups := range map[int64]int{0: 1, 1000: 1, 999: 0} {
		c.MaxSize = most
		v := verdicts.Conclude(op, req, c, plan, model.Results{{Key: plan.Steps[0].Key, Node: model.Core}, {Key: plan.Steps[1].Key,
			Node: model.Core, Output: []byte("size=1000\nsha256=" + strings.Repeat("ab", 32) + "\nstate=read\n")}})
		if len(v.Archives) != backups || strings.Contains(v.Summary, "c-k3v9t2.dump is no backup") != (backups == 0) {
			t.Errorf("%d: %+v: %s", most, v.Archives, v.Summary)
		}
	}
}
