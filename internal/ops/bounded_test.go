package ops_test

import (
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/opstest"
	"alsbot/sim/sweep"
)

// A verdict stays on record, and people read it: however much a node prints, it
// has a size for that. What it leaves out, it says.
func TestVerdictsAreBounded(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	long := strings.Repeat("x", 1000)
	var names, tasks, tests, actions strings.Builder
	for i := range 8000 {
		fmt.Fprintf(&names, "log-%05d\n", i)
		fmt.Fprintf(&tasks, "10.0.0.11: importing part-%05d...   ok\n", i)
		fmt.Fprintf(&tests, "group/test-%05d-%.60s   FAILED\n", i, long)
	}
	for i := range 500 { // twice what a report holds
		fmt.Fprintf(&actions, "{\"command\":\"kato start %d %s\",\"status\":\"succeeded\"}\n", i, long)
	}
	fmt.Fprintf(&tests, "8000 tests run, 8000 failed\n")
	for text, s := range map[string]opstest.Outputs{
		"logs nope": {"logs": opstest.Failure(1, "no log nope in /s/logs; there are:\n"+names.String())},
		"inspect":   {"kato:inspect": opstest.Failure(1, tests.String())},
		"history":   {"kato:history": opstest.Success(actions.String())},
		"import cluster /mnt/nas/b.tgz --no-backup": {"archive": opstest.Success("size=1\nunpacked=1\nfiles=1\ntar=0\nholds=\nsha256=" + strings.Repeat("a", 64) + "\nstate=read\n"),
			"room":   opstest.Success("free=20000000000\nmemory=1\n"),
			"admins": opstest.Success("- a@b.c\n"), "sudo": opstest.Success(""), "maintenance": opstest.Success("false\n"), "roles": opstest.Success(opstest.AllRunning), "jobs": opstest.Success(opstest.IdleProcesses), "ssh": opstest.Success("bad=\n"), "clock": opstest.Success("2026-11-23T03:30:00Z\n"),
			"history": opstest.Success(opstest.HistoryBefore), "put-target": opstest.WritableDirectory("/home/helion"), "prepare": opstest.Success(""), "same-archive": opstest.Success(""), "clean": opstest.Success(""), "import": opstest.Success(tasks.String()), "roles-after": opstest.Success(opstest.AllRunning), "history-after": opstest.Success(opstest.HistoryAfterImport("succeeded"))},
	} {
		req, err := grammar.Parse(text, ops.Operations)
		opstest.Must(t, err)
		op, _ := ops.Operations.Find(req.Operation)
		_, v := opstest.RunWithJudge(t, opstest.Cluster(), text, s, opstest.WholeVerdict(op))
		if len(v.Summary) > 4<<10 || len(v.Report) > 256<<10 {
			t.Errorf("%s: a summary of %d bytes, a report of %d: %.100s", text, len(v.Summary), len(v.Report), v.Summary)
		}
		if len(v.Report) > 200<<10 && (v.Whole || !strings.Contains(v.Report, "[cut")) {
			t.Errorf("%s: nothing says that the report is cut: …%s", text, v.Report[len(v.Report)-100:])
		}
		t.Logf("%s: %s, %d, %d", text, v.Outcome, len(v.Summary), len(v.Report))
	}
}
