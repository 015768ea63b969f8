package restore_test

import (
	"runtime"
	"strings"
	"testing"

	"alsbot/als"
	"alsbot/als/kato"
	"alsbot/als/state"
	"alsbot/internal/kernel"
)

// A history may say ten thousand times that a command has begun. Reading that
// once more for each entry would take the memory and the time of all clusters.
func TestHistoryThatRepeatsItself(t *testing.T) {
	const entries = 10_000
	op, _ := als.Operations.Find("import cluster")
	req := kernel.Request{Operation: op.Name, Args: []string{"/mnt/nas/b.tgz"}}
	c := kernel.Cluster{Name: "prod", Kato: "kato", Nodes: []kato.Node{{IP: kernel.Core}}}
	plan := kernel.Plan{Steps: []kernel.Step{{Key: "import", Node: kernel.Core, Argv: []string{"kato", "data", "import", "/mnt/nas/b.tgz"}}}, Before: state.State{{Kind: "kato's history"}: {Value: "0: "}},
		Wants: []state.Want{{Subject: state.Subject{Kind: "data import"}, Value: "done"}}}
	history := "[" + strings.TrimSuffix(strings.Repeat(`{"command":"kato data import","status":"begun"},`, entries), ",") + "]\n"
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	v := op.Judge(req, c, plan, kernel.Results{{Key: "import", Node: kernel.Core, Output: []byte("Import complete\n")}, {Key: "history-after", Node: kernel.Core, Output: []byte(history)}})
	runtime.ReadMemStats(&after)
	if took := (after.TotalAlloc - before.TotalAlloc) >> 20; took > 1000 || v.Outcome == kernel.Succeeded {
		t.Errorf("%d MiB for %s: %s", took, v.Outcome, v.Summary)
	}
}
