package worker

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
)

// What had failed before somebody cancelled the run has failed, and what had worked has worked:
// the cancel ended nothing.
func TestACancelHidesNoFailure(t *testing.T) {
	t.Parallel()
	cancelled := time.Now()
	step := func(exit int, ended time.Duration, always bool) runs.StepRecord {
		return runs.StepRecord{Step: model.Step{Always: always}, Sent: true, Begun: true, Exit: &exit, Started: cancelled.Add(-time.Hour), Ended: cancelled.Add(ended)}
	}
	cleanup := step(0, time.Minute, true)
	for name, tt := range map[string]struct {
		steps []runs.StepRecord
		want  runs.State
	}{
		"during the clean-up after a failure": {[]runs.StepRecord{step(1, -time.Minute, false), {}, cleanup}, runs.Failed},
		"during the verification":             {[]runs.StepRecord{step(0, -time.Minute, false)}, runs.Failed},
		"during the command":                  {[]runs.StepRecord{step(143, time.Second, false), {}, cleanup}, runs.Cancelled},
		"between two commands":                {[]runs.StepRecord{step(0, -time.Second, false), {}, cleanup}, runs.Cancelled},
	} {
		r := runs.Run{State: runs.Running, Effect: model.Restart, Steps: tt.steps, Cancel: &runs.Vote{At: cancelled}}
		conclude(&r, model.Verdict{Outcome: model.Failed, Summary: "The containers weren't moved."})
		if r.State != tt.want {
			t.Errorf("%s: %s, %s", name, r.State, r.Why())
		}
		if r.State == runs.Cancelled {
			continue
		}
		conclude(&r, model.Verdict{Outcome: model.Succeeded, Summary: "All roles are running."})
		if r.State != runs.Succeeded {
			t.Errorf("%s, and it worked: %s, %s", name, r.State, r.Why())
		}
	}
}

// An upgrade after which a node can't be asked hasn't failed: nobody knows.
func TestWhatStaysUnseenIsUnconfirmed(t *testing.T) {
	t.Parallel()
	op, _ := ops.Operations.Find("upgrade node")
	req := model.Request{Operation: op.Name}
	plan := model.Plan{Operation: op.Name, Steps: []model.Step{{Key: "upgrade", Node: model.Core, Argv: []string{"kato"}}},
		Desired: []state.Desired{{Subject: state.Subject{Kind: "version", Node: "10.0.0.12"}, Relation: state.Above, Value: "3.4.1"}}}
	for status, want := range map[int]runs.State{0: runs.Unconfirmed, 1: runs.Failed} {
		r := runs.Run{Effect: model.Restart, Plan: &plan}
		conclude(&r, op.Judge(req, model.Cluster{}, plan, model.Results{{Key: "upgrade", Node: model.Core, Exit: status}, {Key: "version-after:10.0.0.12", Node: model.Core, Trouble: "connection refused"}}))
		if r.State != want || status == 0 && !strings.Contains(r.Why(), "connection refused") {
			t.Errorf("status %d: %s: %s", status, r.State, r.Why())
		}
	}
}
