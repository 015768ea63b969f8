package precheck_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/opstest"
)

// Every check says what it requires, why, and how to fix it. Its probes change
// nothing, and it does not take silence for good news.
func TestPreconditions(t *testing.T) {
	c := opstest.Cluster()
	names := map[string]bool{}
	for _, need := range ops.Preconditions(c) {
		names[need.Name] = true
		if need.Why == "" || need.Fix.Empty() || !need.Warn {
			t.Errorf("%+v", need.Check)
		}
		f, amiss := need.Finding(c, nil)
		if looks := need.Probes(c); amiss != (len(looks) > 0) {
			t.Errorf("%s, with nothing seen: %v %+v", need.Name, amiss, f)
		}
		for _, s := range need.Probes(c) {
			if !s.Repeatable || !s.Tolerate {
				t.Errorf("%s: %+v", need.Name, s)
			}
		}
		if strings.Contains(f.Fix.Text, "NODE") || strings.Contains(f.Fix.Text, "CLUSTER") {
			t.Errorf("%s: %s", need.Name, f.Fix.Text)
		}
	}
	if len(names) != 8 {
		t.Errorf("%v", names)
	}
}

// A plan also says which preconditions are met.
func TestPlanSaysWhatWasChecked(t *testing.T) {
	req, op := opstest.Parse(t, "upgrade node --node 10.0.0.12")
	rs := model.Results{{Key: "sudo", Node: "10.0.0.12"}, {Key: "jobs", Node: model.Core, Output: []byte(opstest.IdleProcesses)},
		{Key: "room", Node: "10.0.0.12", Output: []byte("free=20000000000\nmemory=4000000000\n")},
		{Key: "roles", Node: model.Core, Output: []byte(opstest.AllRunning)}, {Key: "maintenance", Node: model.Core, Output: []byte("false\n")}}
	plan, err := op.Plan(req, opstest.Cluster(), rs)
	opstest.Must(t, err)
	if want := "Checked: no other kato job is running on the core; all roles are running; enough disk is free; enough memory is free; sudo asks for no password."; !strings.Contains(plan.Text(), want) {
		t.Errorf("no %q in:\n%s", want, plan.Text())
	}
}
