package opstest

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/verdicts"
)

// Outputs contains the results of steps by their key, or by "key@node", for operations whose steps are scripts.
type Outputs map[string]model.Result

// ResultOf returns the result of a step, and fails the test if the step is neither listed nor a common read.
func (s Outputs) ResultOf(t *testing.T, step model.Step) model.Result {
	t.Helper()

	r, ok := s[step.Key]
	if on, found := s[step.Key+"@"+step.Node]; found {
		r, ok = on, true
	}

	switch {
	case ok:
	case step.Key == "clock":
		r, ok = Success("2026-11-23T03:30:00Z"), true
	case slices.Contains(absentSources, step.Key):
		r, ok = Failure(1, ""), true
	case step.Key == "nodes":
		r, ok = Success(NodeList), true
	}

	if !ok {
		t.Errorf("unexpected step %q on %s: %s", step.Key, step.Node, step.Line())
	}

	r.Key = step.Key
	r.Step = step.Name
	r.Node = step.Node
	return r
}

// With returns a copy in which some results are added or replaced.
func (s Outputs) With(other Outputs) Outputs {
	merged := Outputs{}
	maps.Copy(merged, s)
	maps.Copy(merged, other)
	return merged
}

// Success returns the result of a step that printed whole lines and exited with 0.
func Success(text string) model.Result {
	if text != "" && !strings.HasSuffix(text, "\n") {
		text += "\n"
	}

	return model.Result{Output: []byte(text)}
}

// Failure returns the result of a step that printed text and exited with a status.
func Failure(status int, text string) model.Result {
	return model.Result{Exit: status, Output: []byte(text)}
}

// RunWithOutputs runs a command whose steps have the given results, and returns its plan as text and its verdict.
func RunWithOutputs(t *testing.T, c model.Cluster, text string, s Outputs) (string, model.Verdict) {
	t.Helper()

	_, op := Parse(t, text)
	return RunWithJudge(t, c, text, s, op.Judge)
}

// Judge is a function that gives a verdict on the results of a plan.
type Judge = func(model.Request, model.Cluster, model.Plan, model.Results) model.Verdict

// RunWithJudge is RunWithOutputs with another judge than the operation's own.
func RunWithJudge(t *testing.T, c model.Cluster, text string, s Outputs, judge Judge) (string, model.Verdict) {
	t.Helper()

	req, op := Parse(t, text)
	var rs model.Results
	if op.Checks != nil {
		steps, err := op.Checks(req, c)
		if err != nil {
			return err.Error(), model.Verdict{}
		}

		for _, step := range steps {
			rs = append(rs, s.ResultOf(t, step))
		}
	}

	plan, err := op.Plan(req, c, rs)
	if err != nil {
		return err.Error(), model.Verdict{}
	}

	var b strings.Builder
	for _, f := range plan.Findings {
		b.WriteString(string(f.Level) + ": " + f.Text + ". " + f.Fix.Text + "\n")
	}

	if plan.Nothing != "" {
		b.WriteString("nothing: " + plan.Nothing + "\n")
	}

	if _, stopped := plan.Stopped(); stopped || plan.Nothing != "" {
		if len(plan.Steps) > 0 {
			t.Errorf("%s: stopped or nothing to do, with steps", text)
		}

		return b.String(), model.Verdict{}
	}

	broken := false
	for _, step := range plan.Steps {
		b.WriteString(step.Node + "$ " + step.Line() + "\n")
		if broken && !step.Always {
			continue
		}

		r := s.ResultOf(t, step)
		rs = append(rs, r)
		if !r.OK() && !step.Tolerate {
			broken = true
		}
	}

	for _, f := range plan.Facts {
		b.WriteString(f.Name + "=" + f.Value + "\n")
	}

	b.WriteString(strings.Join(plan.Notes, "\n"))
	for _, step := range plan.Verify {
		rs = append(rs, s.ResultOf(t, step))
	}

	return b.String(), judge(req, c, plan, rs)
}

// WholeVerdict returns a judge that gives an operation's whole verdict, as the worker does.
func WholeVerdict(op model.Operation) Judge {
	return func(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
		return verdicts.Conclude(op, r, c, p, rs)
	}
}
