package status_test

import (
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/opstest"
	"alsbot/sim/katotest"
)

// kato's tests count only if each is read, and the status fits what they say.
func TestInspectIsWholeOrAnError(t *testing.T) {
	const passed, broken = "system/disk_space      ok\nroles/processes        ok\n", "system/disk_space      FAILED\n    only 3 MB free\nroles/processes        ok\n"
	for _, tt := range []struct {
		name    string
		r       model.Result
		outcome model.Outcome
		concern bool
	}{
		{"passed", model.Result{Output: []byte(passed + "2 tests run, 0 failed\n")}, model.Succeeded, false},
		{"one failed", model.Result{Exit: 1, Output: []byte(broken + "2 tests run, 1 failed\n")}, model.Succeeded, true},
		{"one failed, with status 0", model.Result{Output: []byte(broken + "2 tests run, 1 failed\n")}, model.Succeeded, true},
		{"passed, with status 1", model.Result{Exit: 1, Output: []byte(passed + "2 tests run, 0 failed\n")}, model.Failed, false},
		{"one failed, with status 2", model.Result{Exit: 2, Output: []byte(broken + "2 tests run, 1 failed\n")}, model.Failed, false},
		{"one failed, and cut", model.Result{Exit: 1, Cut: true, Output: []byte(broken + "2 tests run, 1 failed\n")}, model.Failed, false},
		{"one failed, and trouble", model.Result{Exit: 1, Trouble: "the wire is cut", Output: []byte(broken + "2 tests run, 1 failed\n")}, model.Failed, false},
		{"a strange line", model.Result{Output: []byte("oops\n" + passed + "2 tests run, 0 failed\n")}, model.Failed, false},
		{"a reason below a test that passed", model.Result{Output: []byte(passed + "    only 3 MB free\n2 tests run, 0 failed\n")}, model.Failed, false},
		{"another count", model.Result{Output: []byte(passed + "3 tests run, 0 failed\n")}, model.Failed, false},
	} {
		_, v := opstest.RunWithOutputs(t, opstest.Cluster(), "inspect", opstest.Outputs{"kato:inspect": tt.r})
		if v.Outcome != tt.outcome || v.Concern != tt.concern {
			t.Errorf("%s: %s, %t: %s", tt.name, v.Outcome, v.Concern, v.Summary)
		}
	}
}

// A history that is too long for the report says so.
func TestHistoryReport(t *testing.T) {
	entry := `{"time":"2026-11-23T04:00:00+01:00","node":"10.0.0.10","command":"kato start","status":"succeeded"}`
	for n, want := range map[int]string{50: "50 actions.", 51: "The last 50 of 51 actions."} {
		_, v := opstest.RunWithOutputs(t, opstest.Cluster(), "history", opstest.Outputs{"kato:history": opstest.Success("[" + strings.Repeat(entry+",", n-1) + strings.Replace(entry, "2026-11-23T04:00:00+01:00", "today", 1) + "]\n")})
		if v.Outcome != model.Succeeded || v.Whole != (n == 50) || v.Summary != want || strings.Count(v.Report, "2026-11-23 03:00:00 UTC") != 49 || strings.Count(v.Report, "today") != 1 {
			t.Errorf("%d: %t: %s\n%s", n, v.Whole, v.Summary, v.Report)
		}
	}
}

// Nobody knows in which order kato lists its history. The last actions are the newest.
func TestHistoryReportHasTheNewest(t *testing.T) {
	var entries []string
	for i := range 60 {
		entries = append(entries, fmt.Sprintf(`{"time":"2026-11-23T04:%02d:00Z","node":"10.0.0.10","command":"kato start","status":"succeeded"}`, 59-i))
	}
	_, v := opstest.RunWithOutputs(t, opstest.Cluster(), "history",
		opstest.Outputs{"kato:history": opstest.Success("[" + strings.Join(entries, ",") + "]\n")})
	if !strings.Contains(v.Report, "04:59:00") || strings.Contains(v.Report, "04:00:00") {
		t.Errorf("%s\n%s", v.Summary, v.Report)
	}
}

// An interrupted run of health tests has not passed, and names only tests that
// failed.
func TestInspectCut(t *testing.T) {
	inspect, _ := ops.Operations.Find("inspect")
	judge := func(out string, exit int) model.Verdict {
		return inspect.Judge(model.Request{}, opstest.Cluster(), model.Plan{},
			model.Results{{Key: "kato:inspect", Output: []byte(out), Exit: exit}})
	}
	const failing, passing = "system/disk_space      FAILED\n    only 3 MB free\nroles/processes        ok\n2 tests run, 1 failed\n", "system/disk_space      ok\nroles/processes        ok\n2 tests run, 0 failed\n"
	if v := judge(failing, 137); v.Outcome != model.Failed || !strings.Contains(v.Summary, "status 137") {
		t.Errorf("%s: %s", v.Outcome, v.Summary)
	}
	katotest.Cuts(failing, func(cut string, all bool) {
		v := judge(cut, 1)
		if (v.Outcome == model.Succeeded) != all || all && (!v.Concern || v.Summary != "1 of 2 tests failed: system/disk_space.") {
			t.Errorf("%q: %s: %s", cut, v.Outcome, v.Summary)
		}
	})
	katotest.Cuts(passing, func(cut string, all bool) {
		if v := judge(cut, 137); v.Outcome == model.Succeeded {
			t.Errorf("%q: %s: %s", cut, v.Outcome, v.Summary)
		}
		if v := judge(cut, 0); all && (v.Concern || v.Summary != "All 2 tests passed.") {
			t.Errorf("%q: %s", cut, v.Summary)
		}
	})
}
