package alspatch_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/patch/alspatch"
)

// kato installed on one node and was ended before any restart. The next installation restarts only
// where it installs: the roles of the first node are named until they were restarted too.
func TestWhatAnInterruptedRunLeavesWithTheOldCode(t *testing.T) {
	t.Parallel()
	const install = "patch install dea-memory"
	c := opstest.Cluster()
	c.Now = time.Date(2026, 11, 25, 0, 0, 0, 0, time.UTC)
	end := func(before, after opstest.Kato) model.Verdict {
		t.Helper()
		d, err := opstest.Execute(t, c, install, before)
		opstest.Must(t, err)
		d.Operation.Judge = opstest.WholeVerdict(d.Operation)
		v := d.Judge(t, after)
		c.History.OldCode = alspatch.OldCodeAfter(c, c.History.OldCode, "run"+fmt.Sprint(len(c.History.OldCode)), time.Time{}, d.Plan, v)
		return v
	}
	onlyOn12 := opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: opstest.PatchMissingOnOneDEA},
		"core$ kato patch status --all": {Output: opstest.PatchMissingOnOneDEA}})
	restarted := func(command string) opstest.Kato {
		return opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: strings.Replace(opstest.HistoryAfter(command,
			"succeeded"), "2026-11-23", "2026-11-24", 1)}})
	}
	end(opstest.UnpatchedKato().With(opstest.Kato{"core$ kato " + install: {Output: "-----> Installing\n", Exit: 137}}), onlyOn12)
	if got := opstest.DescribePlan(t, c, install, onlyOn12); !strings.Contains(got, "warn: dea on 10.0.0.12 may still run the old code: run run0") || !strings.Contains(got, "`restart dea --node 10.0.0.12 @prod`") {
		t.Error(got)
	}
	v := end(onlyOn12, opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato "+install,
		"succeeded")}}))
	if v.Outcome != model.Succeeded || !v.Concern || !strings.Contains(v.Summary, "dea on 10.0.0.12 may still run the old code") || len(v.Next.Offers) != 1 {
		t.Errorf("%+v", v)
	}
	for command, says := range map[string]bool{"kato patch install": true, "kato restart dea --node 10.0.0.13": true, "kato restart dea --node 10.0.0.12": false, "kato restart --all": false} {
		for _, text := range []string{install, "patch install"} {
			if got := opstest.DescribePlan(t, c, text, restarted(command)); strings.Contains(got, "dea on 10.0.0.12 may still run the old code") != says {
				t.Errorf("%s: %s", command, got)
			}
		}
	}
	end(opstest.UnpatchedKato(), opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato "+install, "succeeded")}}))
	if len(c.History.OldCode) > 0 {
		t.Errorf("%+v", c.History.OldCode)
	}
}

// Who installs without a restart hears of the roles until they were restarted.
func TestWhatARunWithoutARestartLeaves(t *testing.T) {
	t.Parallel()
	const install = "patch install dea-memory --no-restart"
	c := opstest.Cluster()
	d, err := opstest.Execute(t, c, install, opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch install --no-restart dea-memory": {Output: ""}}))
	opstest.Must(t, err)
	d.Operation.Judge = opstest.WholeVerdict(d.Operation)
	v := d.Judge(t, opstest.PatchedKato())
	c.History.OldCode = alspatch.OldCodeAfter(c, nil, "run0", time.Time{}, d.Plan, v)
	if v.Outcome != model.Succeeded || len(c.History.OldCode) != 1 {
		t.Fatalf("%+v %+v", v, c.History.OldCode)
	}
	if got := opstest.DescribePlan(t, c, "patch install", opstest.PatchedKato()); !strings.Contains(got, "dea on 10.0.0.12, 10.0.0.13 may still run the old code: run run0") {
		t.Error(got)
	}
}

// After a revert, the roles run the code with the patch until they restart.
func TestRolesThatRunAPatchThatWasTakenOut(t *testing.T) {
	t.Parallel()
	left := model.OldCode{Run: "k3v9t2", What: "patch revert router-fix"}
	opstest.Must(t, left.Roles.UnmarshalText([]byte("router@10.0.0.10")))
	c := opstest.Cluster()
	c.History.OldCode = []model.OldCode{left}
	if got := opstest.DescribePlan(t, c, "patch install", opstest.PatchedKato()); !strings.Contains(got, "router on 10.0.0.10 may still run the patched code: run k3v9t2") {
		t.Error(got)
	}
}

// Who approves a revert without a restart decides what a later restart loads.
func TestARevertWithoutARestartWarns(t *testing.T) {
	t.Parallel()
	const later = "warn: the next restart of these roles, whoever requests it, takes the patches out"
	for command, want := range map[string]bool{"patch revert dea-memory --no-restart": true, "patch revert dea-memory": false, "patch reinstall dea-memory --no-restart": false} {
		if got := opstest.DescribePlan(t, opstest.Cluster(), command, opstest.PatchedKato()); strings.Contains(got, later) != want {
			t.Errorf("%s:\n%s", command, got)
		}
	}
}
