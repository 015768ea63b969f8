package opstest

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/impact"
)

// Reply is what a fake kato prints, and its exit status.
type Reply struct {
	Output string
	Exit   int
}

// Kato is a fake kato, with replies by node and command line, such as "core$ kato status".
type Kato map[string]Reply

// KatoWithRole returns a Kato whose status shows the first instance of a role in a condition, and all others running.
func KatoWithRole(role string, c kato.Condition) Kato {
	return Kato{"core$ kato status": {Output: strings.Replace(AllRunning, role+" RUNNING", role+" "+string(c), 1)}}
}

// With returns a copy in which some replies are added or replaced.
func (k Kato) With(other Kato) Kato {
	merged := Kato{}
	maps.Copy(merged, k)
	maps.Copy(merged, other)
	return merged
}

// absentSources are the keys of second sources that a fake node lacks, unless a test provides them.
var absentSources = []string{"log", "supervised", "patch-locations", "patches-all-after"}

// run answers a step, and fails the test on an unknown command. The common reads have default replies.
func (k Kato) run(t *testing.T, s model.Step) model.Result {
	t.Helper()

	line := s.Node + "$ " + strings.Join(s.Command(), " ")
	a, ok := k[line]
	switch {
	case ok:
	case strings.HasSuffix(line, ProcessesCommand):
		a, ok = Reply{Output: IdleProcesses}, true
	case strings.HasSuffix(line, "$ date -u +%Y-%m-%dT%H:%M:%S.%NZ"):
		a, ok = Reply{Output: "2026-11-23T03:30:00Z\n"}, true
	case slices.Contains(absentSources, s.Key):
		a, ok = Reply{Exit: 1}, true
	case line == "core$ kato node list":
		a, ok = Reply{Output: NodeList}, true
	}

	if !ok {
		t.Errorf("unexpected command in %q: %s", s.Name, line)
	}

	return model.Result{Key: s.Key, Step: s.Name, Node: s.Node, Exit: a.Exit, Output: []byte(a.Output)}
}

// RunWithKato runs a command to its verdict, with before answering the checks and the steps, and after the verification.
func RunWithKato(t *testing.T, c model.Cluster, text string, before, after Kato) (model.Plan, model.Verdict, error) {
	t.Helper()

	d, err := Execute(t, c, text, before)
	if err != nil || !d.Ran {
		return d.Plan, model.Verdict{}, err
	}

	return d.Plan, d.Judge(t, after), nil
}

// Execution is a command whose steps, if it has any, were run.
type Execution struct {
	Operation model.Operation
	req       model.Request
	Cluster   model.Cluster
	Plan      model.Plan
	Results   model.Results
	Ran       bool // false if the plan is stopped or there is nothing to do
}

// Execute runs a command against a fake kato to the end of its steps.
func Execute(t *testing.T, c model.Cluster, text string, answers Kato) (Execution, error) {
	t.Helper()

	req, op := Parse(t, text)
	var rs model.Results
	if op.Checks != nil {
		steps, err := op.Checks(req, c)
		if err != nil {
			return Execution{}, err
		}

		for _, s := range steps {
			rs = append(rs, answers.run(t, s))
		}
	}

	plan, err := op.Plan(req, c, rs)
	if err != nil {
		return Execution{}, err
	}

	for _, f := range plan.Findings {
		staysInScope(t, req, f.Fix)
	}

	if _, stopped := plan.Stopped(); stopped || plan.Nothing != "" {
		if len(plan.Steps) > 0 {
			t.Errorf("%s: stopped or nothing to do, with steps: %v", text, plan.Steps)
		}

		return Execution{Plan: plan}, nil
	}

	failed := false
	for _, s := range plan.Steps {
		if failed && !s.Always {
			continue
		}

		r := answers.run(t, s)
		rs = append(rs, r)
		if !r.OK() && !s.Tolerate {
			failed = true
		}
	}

	return Execution{Operation: op, req: req, Cluster: c, Plan: plan, Results: rs, Ran: true}, nil
}

// Judge verifies what the steps did, checks the verdict's advice, and returns the verdict.
func (d Execution) Judge(t *testing.T, after Kato) model.Verdict {
	t.Helper()

	rs := slices.Clone(d.Results)
	for _, s := range d.Plan.Verify {
		rs = append(rs, after.run(t, s))
	}

	v := d.Operation.Judge(d.req, d.Cluster, d.Plan, rs)
	CheckOffers(t, v)
	staysInScope(t, d.req, v.Next)
	return v
}

// DescribePlan plans a command against a fake kato, and returns the plan or the refusal as text.
func DescribePlan(t *testing.T, c model.Cluster, text string, before Kato) string {
	t.Helper()

	req, op := Parse(t, text)
	var rs model.Results
	if op.Checks != nil {
		steps, err := op.Checks(req, c)
		if err != nil {
			return err.Error()
		}

		for _, s := range steps {
			rs = append(rs, before.run(t, s))
		}
	}

	plan, err := op.Plan(req, c, rs)
	if err != nil {
		return err.Error()
	}

	again, err := op.Plan(req, c, rs)
	if err != nil || again.Digest() != plan.Digest() {
		t.Errorf("planned again, the digest is another one: %v", err)
	}

	impact.AddRestart(&plan, c, rs)

	var b strings.Builder
	b.WriteString("effect " + string(plan.Effect) + "\n")
	if plan.Effect != op.Effect(req) {
		t.Errorf("the plan's effect is %s, the operation's %s", plan.Effect, op.Effect(req))
	}

	for _, s := range plan.Steps {
		b.WriteString(s.Node + "$ " + strings.Join(s.Command(), " ") + "\n")
	}

	for _, f := range plan.Facts {
		b.WriteString(f.Name + "=" + f.Value + "\n")
	}

	for _, f := range plan.Findings {
		b.WriteString(string(f.Level) + ": " + f.Text + ". " + f.Fix.Text + "\n")
	}

	if plan.Nothing != "" {
		b.WriteString("nothing: " + plan.Nothing + "\n")
	}

	_, stopped := plan.Stopped()
	if (stopped || plan.Nothing != "") && len(plan.Steps) > 0 {
		t.Error("a plan that stops, or has nothing to do, has steps")
	}

	return b.String()
}
