package procedure

import (
	"cmp"
	"fmt"

	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/prose"
)

// asExpected is the desired state of each command that verifies a procedure.
const asExpected = "as expected"

// tally collects the results of a procedure's commands.
type tally struct {
	byNode    map[string]model.Results
	rows      [][]string // the verdict's table
	observed  state.State
	tolerated []string // a remark for each failure that doesn't count
}

// add records how each of a procedure's steps ended, in the verdict's table and in the observed state. okText is the table's text for a
// step that ended as expected. add returns a text for each failure that fails the procedure, and the first advice that such a failure has.
func (t *tally) add(steps []model.Step, okText string) (failures []string, fix model.Advice) {
	for _, s := range steps {
		result, ran := t.byNode[s.Node].Find(s.ResultKey(), s.Node)
		f, _ := failure.Why(result, failure.ExpectationOf(s))
		t.rows = append(t.rows, []string{s.Name, model.NodeName(s.Node), cmp.Or(f.Reason, okText)})

		fact := state.Fact{Value: cmp.Or(f.Reason, asExpected)}
		// The step didn't run, or has no exit status, as after a timeout. Its outcome is unknown then.
		if !ran || result.Trouble != "" {
			fact = state.Fact{Unread: f.Reason}
		}
		t.observed[desiredOf(s).Subject] = fact

		// Without a reason for a failure, the step ended as expected.
		if f.Reason == "" {
			continue
		}
		if failureCounts(s) {
			failures = append(failures, f.Text)
			fix = fix.Or(f.Fix)
		} else {
			t.tolerated = append(t.tolerated, "A tolerated step failed: "+f.Text)
		}
	}

	return failures, fix
}

// judgeProcedure decides whether a procedure worked. It compares the result of each step and verification with what the plan expects of it.
// It doesn't read the config, so a run in progress is judged by the definition that was approved.
func judgeProcedure(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	results := tally{byNode: rs.ByNode(), rows: [][]string{{"COMMAND", "NODE", "RESULT"}}, observed: state.State{}}
	failedSteps, stepFix := results.add(p.Steps, "done")
	failedVerifications, verificationFix := results.add(p.Verify, asExpected)

	desired := []state.Desired{}
	for _, s := range p.Verify {
		desired = append(desired, desiredOf(s))
	}

	v := model.Verdict{Outcome: model.Succeeded, Table: results.rows, Report: prose.Table(results.rows),
		Found: state.Judge(nil, results.observed, desired, len(failedSteps) > 0)}
	switch {
	case len(failedSteps) > 0:
		v.Outcome = model.Failed
		v.Summary = prose.Sentence(failedSteps[0])
		v.Next = model.ReadOutput
		if !stepFix.Empty() {
			v.Next = stepFix.And(model.Advise("When that is fixed, type %s.", model.Typed(r.Plain().Command())))
		}
	case len(failedVerifications) > 0:
		v.Outcome = model.Outcome(v.Found.Outcome())
		v.Summary = "Every step ended, but " + failedVerifications[0] + "."
		v.Next = verificationFix.Or(model.ReadOutput)

		// Patience is how long a verification may take to pass. The outcome Waiting repeats it until then.
		// Unseen means that its result is unknown, so that the run then ends as unconfirmed.
		if p.Patience > 0 {
			v.Unseen = v.Outcome == model.Unconfirmed
			v.Outcome = model.Waiting
		}
	case p.Effect == model.Read:
		v.Summary = fmt.Sprintf("%s ended as expected.", prose.Count(len(p.Steps), "command"))
		// A procedure that only reads shows its output instead of the table.
		v.Report, v.Table = "", nil
	case len(p.Verify) == 0:
		v.Outcome = model.Unconfirmed
		v.Next = model.Advise("To have alsbot confirm it, add `verify` to the procedure in alsbot's config.")
		status := " with status 0"
		if len(results.tolerated) > 0 {
			status = ""
		}
		v.Summary = "Every step ended" + status + ". Not confirmed: the procedure verifies nothing."
	default:
		v.Summary = fmt.Sprintf("Done and verified: %s.", prose.ListOrNone(prose.Unique(stepNames(p.Verify))))
		// Expect.Then is a command that people should type after the verification succeeded.
		if expect := p.Verify[0].Expect; expect != nil && expect.Then != "" {
			v.Next = model.Offer("Then type %s again.", c.Command(expect.Then))
		}
	}

	v = v.WithAccount()
	for _, text := range results.tolerated {
		v.AddRemark(text, model.Advice{})
	}

	return v.WithSummary()
}

// failureCounts reports whether a procedure fails if this step fails. Tolerate lets the run go on after the step, and usually makes the
// failure a mere remark. But the failure still counts if the step only reads, or if Expect.Counts asks for that.
func failureCounts(s model.Step) bool {
	// Repeatable marks a step that only reads. A step with Patience has it too, because it is retried, but such a step may change things.
	isRead := s.Repeatable && s.Patience == 0
	alwaysCounts := s.Expect != nil && s.Expect.Counts
	return !s.Tolerate || isRead || alwaysCounts
}

func stepNames(steps []model.Step) []string {
	var names []string
	for _, s := range steps {
		names = append(names, s.Name)
	}
	return names
}
