package alsrestore_test

import (
	"runtime"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/ops"
)

// A history may say ten thousand times that a command has begun. Reading that
// once more for each entry would take the memory and the time of all clusters.
func TestHistoryThatRepeatsItself(t *testing.T) {
	const entries = 10_000
	op, _ := ops.Operations.Find("import cluster")
	req := model.Request{Operation: op.Name, Args: []string{"/mnt/nas/b.tgz"}}
	c := model.Cluster{Name: "prod", Kato: "kato", Nodes: []kato.Node{{IP: model.Core}}}
	plan := model.Plan{Steps: []model.Step{{Key: "import", Node: model.Core, Argv: []string{"kato", "data", "import", "/mnt/nas/b.tgz"}}}, Before: state.State{{Kind: "kato's history"}: {Value: "0: "}},
		Desired: []state.Desired{{Subject: state.Subject{Kind: "data import"}, Value: "done"}}}
	history := "[" + strings.TrimSuffix(strings.Repeat(`{"command":"kato data import","status":"begun"},`, entries), ",") + "]\n"
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	v := op.Judge(req, c, plan, model.Results{{Key: "import", Node: model.Core, Output: []byte("Import complete\n")}, {Key: "history-after", Node: model.Core, Output: []byte(history)}})
	runtime.ReadMemStats(&after)
	if took := (after.TotalAlloc - before.TotalAlloc) >> 20; took > 1000 || v.Outcome == model.Succeeded {
		t.Errorf("%d MiB for %s: %s", took, v.Outcome, v.Summary)
	}
}

// An earlier release has planned no export, although the request has no --no-backup. Its run goes on, and names no export as its way back.
func TestARestoreThatWasPlannedWithoutAnExport(t *testing.T) {
	op, _ := ops.Operations.Find("import cluster")
	req := model.Request{Operation: op.Name, Args: []string{"/mnt/nas/b.tgz"}}
	c := model.Cluster{Name: "prod", Run: "r1", Kato: "kato", Nodes: []kato.Node{{IP: model.Core}}}
	plan := model.Plan{
		Steps:   []model.Step{{Key: "import", Node: model.Core, Argv: []string{"kato", "data", "import", "/mnt/nas/b.tgz"}}},
		Before:  state.State{{Kind: "kato's history"}: {Value: "0: "}},
		Desired: []state.Desired{{Subject: state.Subject{Kind: "data import"}, Value: "done"}},
	}

	v := op.Judge(req, c, plan, model.Results{
		{Key: "import", Node: model.Core, Output: []byte("10.0.0.11: importing mysql...    ok\nImport complete.\n")},
		{Key: "history-after", Node: model.Core, Output: []byte(`[{"command":"kato data import","status":"succeeded"}]`)},
	})
	if v.Outcome != model.Succeeded || len(v.Archives) > 0 || strings.Contains(v.Next.Text, "way back") {
		t.Errorf("%s: %s Next: %s", v.Outcome, v.Summary, v.Next)
	}
}
