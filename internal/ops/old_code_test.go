package ops_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/patch/katopatch"
	"alsbot/internal/planning/oldcode"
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
		c.History.OldCode = katopatch.OldCodeAfter(c, c.History.OldCode, "run"+fmt.Sprint(len(c.History.OldCode)), time.Time{}, d.Plan, v)
		return v
	}
	onlyOn12 := opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: opstest.PatchMissingOnOneDEA}, "core$ kato patch status --all": {Output: opstest.PatchMissingOnOneDEA}})
	restarted := func(command string) opstest.Kato {
		return opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: strings.Replace(opstest.HistoryAfter(command, "succeeded"), "2026-11-23", "2026-11-24", 1)}})
	}
	end(opstest.UnpatchedKato().With(opstest.Kato{"core$ kato " + install: {Output: "-----> Installing\n", Exit: 137}}), onlyOn12)
	if got := opstest.DescribePlan(t, c, install, onlyOn12); !strings.Contains(got, "warn: dea on 10.0.0.12 may still run the old code: run run0") || !strings.Contains(got, "`restart dea --node 10.0.0.12 @prod`") {
		t.Error(got)
	}
	v := end(onlyOn12, opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato "+install, "succeeded")}}))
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
	c.History.OldCode = katopatch.OldCodeAfter(c, nil, "run0", time.Time{}, d.Plan, v)
	if v.Outcome != model.Succeeded || len(c.History.OldCode) != 1 {
		t.Fatalf("%+v %+v", v, c.History.OldCode)
	}
	if got := opstest.DescribePlan(t, c, "patch install", opstest.PatchedKato()); !strings.Contains(got, "dea on 10.0.0.12, 10.0.0.13 may still run the old code: run run0") {
		t.Error(got)
	}
}

// Who approves a restart decides about the patches that it loads.
func TestARestartThatLoadsOtherCode(t *testing.T) {
	t.Parallel()
	c := opstest.Cluster()
	left := model.OldCode{Run: "k3v9t2", Since: c.Asked, What: "patch revert router-fix"}
	opstest.Must(t, left.Roles.UnmarshalText([]byte("router@10.0.0.10")))
	c.History.OldCode = []model.OldCode{left}
	seen := opstest.Kato{"core$ kato status": {Output: opstest.AllRunning}, opstest.HistoryCommand: {Output: "[]"}}
	for command, want := range map[string]bool{"restart router": true, "restart": true, "restart dea": false, "stop router": true} {
		if got := opstest.DescribePlan(t, c, command, seen); strings.Contains(got, "router on 10.0.0.10 will load other code when started again: run k3v9t2 changed their patches (“patch revert router-fix”) and didn't restart them") != want {
			t.Errorf("%s:\n%s", command, got)
		}
	}
}

// Whatever restarts roles loads what others have patched there. What the command itself patches is
// in its plan.
func TestAnyPlanThatLoadsOtherCode(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		command, on, left string
		want              int
	}{
		{"patch install dea-memory", "dea@10.0.0.12", "patch install router-fix", 1},
		{"patch install dea-memory", "dea@10.0.0.12", "patch install router-fix dea-memory", 1},
		{"patch install dea-memory", "dea@10.0.0.12", "patch install dea-memory", 0},
		{"patch install dea-memory", "router@10.0.0.10", "patch install router-fix", 0},
		{"patch install dea-memory --no-restart", "dea@10.0.0.12", "patch install router-fix", 0},
		{"restart dea", "dea@10.0.0.12", "patch install router-fix", 1},
		{"role remove dea --node 10.0.0.12", "dea@10.0.0.12", "patch install router-fix", 1},
	} {
		c := opstest.Cluster()
		left := model.OldCode{Run: "k3v9t2", Since: c.Asked, What: tt.left}
		opstest.Must(t, left.Roles.UnmarshalText([]byte(tt.on)))
		c.History.OldCode = []model.OldCode{left}
		if got := opstest.DescribePlan(t, c, tt.command, opstest.UnpatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: "[]"}})); strings.Count(got, "will load other code when started again") != tt.want {
			t.Errorf("%s after %s:\n%s", tt.command, tt.left, got)
		}
	}
}

// A role that the cluster's map lacks for a while hasn't restarted. One that was removed stops.
func TestARoleThatIsAwayForAWhileStillRunsTheOldCode(t *testing.T) {
	t.Parallel()
	c := opstest.Cluster()
	c.Now = time.Date(2026, 11, 25, 0, 0, 0, 0, time.UTC)
	left := model.OldCode{Run: "k3v9t2", Since: time.Date(2026, 11, 20, 0, 0, 0, 0, time.UTC)}
	opstest.Must(t, left.Roles.UnmarshalText([]byte("router@10.0.0.10")))
	look := func(known []model.OldCode, status, history string) []model.OldCode {
		return oldcode.Remaining(c, known, model.Results{{Key: "roles", Output: []byte(status)}, {Key: "history", Output: []byte(history)}})
	}
	away := strings.ReplaceAll(opstest.AllRunning, "router", "other")
	for command, want := range map[string]int{"kato status": 1, "kato role remove router": 0, "kato role remove dea": 1} {
		known := look([]model.OldCode{left}, away, opstest.HistoryAfter(command, "succeeded"))
		if said, _ := oldcode.Summary(known); strings.Contains(said, "router on") {
			t.Errorf("%s: of a role that isn't there: %v", command, said)
		}
		known = look(known, opstest.AllRunning, "[]")
		if len(known) != want || want > 0 && len(known[0].Roles) != 1 {
			t.Errorf("%s: once it is back: %+v", command, known)
		}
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

// Others restart roles, too: kato's history tells, in whichever order it lists what happened.
func TestWhatRestartsRolesInTheHistory(t *testing.T) {
	t.Parallel()
	left := model.OldCode{Run: "k3v9t2"}
	opstest.Must(t, left.Roles.UnmarshalText([]byte("dea@10.0.0.12 dea@10.0.0.13")))
	for command, want := range map[string]int{"data export --cluster /mnt/nas/b.tgz": 2, "node upgrade --status": 2, "node upgrade --download-only": 2, "node upgrade --node 10.0.0.12": 1, "node upgrade --cluster": 0,
		"data import --cluster /mnt/nas/b.tgz": 0, "restart dea --node 10.0.0.12": 1, "restart dea --node=10.0.0.12": 1, "restart --all": 0} {
		c := opstest.Cluster()
		c.Now = time.Date(2026, 11, 25, 0, 0, 0, 0, time.UTC)
		got := oldcode.Remaining(c, []model.OldCode{left}, model.Results{{Key: "roles", Output: []byte(opstest.AllRunning)}, {Key: "history", Output: []byte(opstest.HistoryAfter("kato "+command, "succeeded"))}})
		if n := 0; len(got) > 0 && len(got[0].Roles) != want || len(got) == 0 && want != n {
			t.Errorf("%s: %v, not %d", command, got, want)
		}
	}
}
