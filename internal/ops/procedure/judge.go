package procedure

import (
	"cmp"
	"fmt"

	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/prose"
)

// asExpected is what a procedure wants of each command that verifies it.
const asExpected = "as expected"

// judgeProcedure judges by what the plan expects, so a run that is under way is
// judged by the definition that was approved.
func judgeProcedure(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	var (
		rows      = [][]string{{"COMMAND", "NODE", "RESULT"}}
		now       = state.State{}
		tolerated []string
		fix       model.Advice // This is the first advice that a failed step or verification has.
	)
	byNode := rs.ByNode()

	// record adds steps to the table and to the state. It returns a text for each failure that isn't tolerated.
	record := func(steps []model.Step, good string) (bad []string) {
		for _, s := range steps {
			result, ran := byNode[s.Node].Find(s.ResultKey(), s.Node)
			f, _ := failure.Why(result, failure.ExpectationOf(s))
			why := f.Reason
			rows = append(rows, []string{s.Name, model.NodeName(s.Node), cmp.Or(why, good)})
			now[desiredOf(s).Subject] = state.Fact{Value: cmp.Or(why, asExpected)}
			if !ran || result.Trouble != "" {
				now[desiredOf(s).Subject] = state.Fact{Unread: why}
			}

			switch {
			case why == "":
			case failureCounts(s):
				bad = append(bad, f.Text)
				fix = fix.Or(f.Fix)
			default:
				tolerated = append(tolerated, "A tolerated step failed: "+f.Text)
			}
		}

		return bad
	}

	failed := record(p.Steps, "done")
	stepFix := fix
	unmet := record(p.Verify, asExpected)
	desired := []state.Desired{}
	for _, s := range p.Verify {
		desired = append(desired, desiredOf(s))
	}

	v := model.Verdict{Outcome: model.Succeeded, Table: rows, Report: prose.Table(rows),
		Found: state.Judge(nil, now, desired, len(failed) > 0)}
	switch {
	case len(failed) > 0:
		v.Outcome = model.Failed
		v.Summary = prose.Sentence(failed[0])
		v.Next = model.ReadOutput
		if !stepFix.Empty() {
			v.Next = stepFix.And(model.Advise("When that is fixed, type %s.", model.Typed(r.Plain().Command())))
		}
	case len(unmet) > 0:
		v.Outcome = model.Outcome(v.Found.Outcome())
		v.Summary = "Every step ended, but " + unmet[0] + "."
		v.Next = fix.Or(model.ReadOutput)
		// While the patience lasts, Waiting has the verification repeated. Unseen makes a wait that runs out end as unconfirmed.
		if p.Patience > 0 {
			v.Unseen = v.Outcome == model.Unconfirmed
			v.Outcome = model.Waiting
		}
	case p.Effect == model.Read:
		v.Summary = fmt.Sprintf("%s ended as expected.", prose.Count(len(p.Steps), "command"))
		// A read shows its output instead of the table.
		v.Report, v.Table = "", nil
	case len(p.Verify) == 0:
		v.Outcome = model.Unconfirmed
		v.Next = model.Advise("To have alsbot confirm it, add `verify` to the procedure in alsbot's config.")
		status := " with status 0"
		if len(tolerated) > 0 {
			status = ""
		}
		v.Summary = "Every step ended" + status + ". Not confirmed: the procedure verifies nothing."
	default:
		v.Summary = fmt.Sprintf("Done and verified: %s.", prose.ListOrNone(prose.Unique(stepNames(p.Verify))))
		// Then is a command that people should type after the verification has succeeded.
		if e := p.Verify[0].Expect; e != nil && e.Then != "" {
			v.Next = model.Offer("Then type %s again.", c.Command(e.Then))
		}
	}

	v = v.WithAccount()
	for _, text := range tolerated {
		v.AddRemark(text, model.Advice{})
	}

	return v.WithSummary()
}

// failureCounts reports whether the failure of a step counts against the procedure. A read counts even if the run went on after it.
func failureCounts(s model.Step) bool {
	// A step with patience is repeatable too, because it runs until it ends as expected, but it may change things.
	isRead := s.Repeatable && s.Patience == 0
	return isRead || !s.Tolerate || s.Expect != nil && s.Expect.Counts
}

func stepNames(steps []model.Step) []string {
	var names []string
	for _, s := range steps {
		names = append(names, s.Name)
	}
	return names
}
