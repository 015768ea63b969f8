package als

import (
	"cmp"
	"fmt"

	"alsbot/als/state"
)

// asExpected is what a procedure wants of each command that verifies it.
const asExpected = "as expected"

// judgeProcedure judges by what the plan expects, so a run that is under way is
// judged by the definition that was approved.
func judgeProcedure(r Request, c Cluster, p Plan, rs Results) Verdict {
	rows, tolerated, status := [][]string{{"COMMAND", "NODE", "RESULT"}}, []string(nil), " with status 0"
	now, wants, mend := state.State{}, []state.Want{}, Advice{}
	misses := func(steps []Step, good string) (bad []string) {
		for _, s := range steps {
			res, ran := rs.Find(s.ResultKey(), s.Node)
			f, _ := whyFailed(res, expectationOf(s))
			why := f.reason
			rows = append(rows, []string{s.Name, nodeWords(s.Node), cmp.Or(why, good)})
			now[s.want().Subject] = state.Fact{Value: cmp.Or(why, asExpected)}
			if !ran || res.Trouble != "" {
				now[s.want().Subject] = state.Fact{Unread: why}
			}
			switch {
			case why == "":
			case s.Repeatable || !s.Tolerate || s.Expect != nil && s.Expect.Counts:
				bad, mend = append(bad, f.Text), mend.Or(f.Fix)
			default:
				tolerated, status = append(tolerated, "A tolerated step failed: "+f.Text), ""
			}
		}
		return bad
	}
	failed := misses(p.Steps, "done")
	stepFix := mend
	unmet := misses(p.Verify, asExpected)
	for _, s := range p.Verify {
		wants = append(wants, s.want())
	}
	v := Verdict{Outcome: Succeeded, Table: rows, Report: table(rows), Found: state.Judge(nil, now, wants, len(failed) > 0)}
	switch {
	case len(failed) > 0:
		v.Outcome, v.Summary = Failed, fullSentence(failed[0])
		if v.Next = ReadOutput; !stepFix.Empty() {
			v.Next = stepFix.And(Advise("When that is fixed, type %s.", Typed(Command(r.Plain()))))
		}
	case len(unmet) > 0:
		v.Outcome, v.Summary, v.Next = Outcome(v.Found.Outcome()), "Every step ended, but "+unmet[0]+".", mend.Or(ReadOutput)
		if p.Patience > 0 {
			v.Outcome, v.Unseen = Waiting, v.Outcome == Unconfirmed
		}
	case p.Effect == Read:
		v.Summary = fmt.Sprintf("%s ended as expected.", count(len(p.Steps), "command"))
		v.Report, v.Table = "", nil // the output is the answer
	case len(p.Verify) == 0:
		v.Outcome, v.Next = Unconfirmed, Advise("To have alsbot confirm it, add `verify` to the procedure in alsbot's config.")
		v.Summary = "Every step ended" + status + ". Not confirmed: the procedure verifies nothing."
	default:
		v.Summary = fmt.Sprintf("Done and verified: %s.", orNone(unique(stepNames(p.Verify))))
		if e := p.Verify[0].Expect; e != nil && e.Then != "" {
			v.Next = offer("Then type %s again.", c.command(e.Then))
		}
	}
	v = v.accounted()
	for _, text := range tolerated {
		v.remark(text, Advice{})
	}
	return v.written()
}

func stepNames(steps []Step) []string {
	var names []string
	for _, s := range steps {
		names = append(names, s.Name)
	}
	return names
}
