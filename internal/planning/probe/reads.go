package probe

import (
	"fmt"

	"alsbot/internal/model"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/prose"
)

// This file has ready-made values for the fields Plan and Judge of an Operation that only reads. Each of them works with a
// hand-written function in the other field, because both find the step by its ID.

// The types of Operation.Plan and Operation.Judge.
type (
	planFunc  = func(model.Request, model.Cluster, model.Results) (model.Plan, error)
	judgeFunc = func(model.Request, model.Cluster, model.Plan, model.Results) model.Verdict
)

// KatoID is the common part of the IDs that KatoStepID returns.
var KatoID = model.StepID{Key: "kato", Label: "run kato"}

// KatoStepID returns the ID for the step of a read-only operation that runs one kato command. word is the first word of its name.
func KatoStepID(word string) model.StepID { return KatoID.For(word, " "+word) }

// PlanKatoRead returns a Plan that runs one kato command on the core. args returns the words that follow "kato".
func PlanKatoRead(id model.StepID, args func(model.Request) []string) planFunc {
	return func(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
		return model.NewReadPlan(r, Kato(c, id, args(r)...)), nil
	}
}

// JudgeAnswer returns a Judge that passes the result of one step to judge, for example to ShowAnswer. The run fails if the
// step has no result.
func JudgeAnswer(id model.StepID, judge func(answer model.Result) model.Verdict) judgeFunc {
	return func(_ model.Request, _ model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
		answer, ok := rs.Of(id, model.AnyNode)
		if !ok {
			return NoAnswer()
		}
		return judge(answer)
	}
}

// NoAnswer returns the verdict on a read-only operation whose step has no result.
func NoAnswer() model.Verdict {
	return model.Verdict{Outcome: model.Failed, Summary: "No answer.", Next: model.Advise("Try again.")}
}

// ShowAnswer accepts any complete answer of kato that is not empty. The verdict has no report, so people see the output itself.
func ShowAnswer(answer model.Result) model.Verdict {
	if why, failed := failure.Why(answer, failure.CompleteOutput); failed {
		return UnreadVerdict(why.Finding)
	}
	if ShownLines(answer.Output) == 0 {
		return UnreadVerdict(model.Finding{Text: "kato printed nothing"})
	}
	return model.Verdict{Outcome: model.Succeeded, Summary: fmt.Sprintf("kato's answer: %d lines.", ShownLines(answer.Output))}
}

// PlanOnEveryNode returns a Plan that runs the same read-only command on every node, and continues if a node fails.
// The operation must set Survey, so that alsbot lists the cluster's nodes first.
func PlanOnEveryNode(id model.StepID, argv func(model.Cluster) []string) planFunc {
	return func(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
		p := model.NewReadPlan(r)
		for _, node := range c.NodeNames() {
			step := id.Probe(c.StepNode(node), argv(c))
			p.Steps = append(p.Steps, step.Tolerated().WithLimit(model.ProbeLimit))
		}
		return p, nil
	}
}

// nodeRow turns the output of one node into the text of its row in a table. An empty text means that the output is no answer.
// healthy is false if the answer needs attention.
type nodeRow func(output []byte) (text string, healthy bool)

// JudgeEveryNode returns the function that judges a read-only command which ran on every node. Its verdict shows a table with one row
// for each node, and fails if a node didn't answer. row turns a node's output into its text, which is "" if the output is no answer.
// unhealthy completes the summary "2 of 5 nodes …". If it is empty, the summary says only that all nodes answered.
func JudgeEveryNode(id model.StepID, row nodeRow, unhealthy string) judgeFunc {
	return func(_ model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
		var rows [][]string
		silent := 0
		concerns := 0
		fix := model.Advice{}

		for _, node := range c.NodeNames() {
			r, _ := rs.Of(id, c.StepNode(node))
			text, healthy := row(r.Output)
			if why, failed := failure.Why(r, failure.CompleteOutput); failed || text == "" {
				silent++
				text = "no answer: " + prose.TextOrNone(why.Text)
				fix = fix.Or(why.Fix)
			} else if !healthy {
				concerns++
			}
			rows = append(rows, []string{model.NodeName(node), text})
		}

		// Whole means that people needn't see the raw output.
		v := model.Verdict{Outcome: model.Succeeded, Whole: true, Report: prose.Table(rows), Concern: concerns > 0}
		v.Summary = "All " + prose.Count(len(rows), "node") + " answered."
		if unhealthy != "" {
			v.Summary = fmt.Sprintf("%d of %s %s.", concerns, prose.Count(len(rows), "node"), unhealthy)
		}

		if silent > 0 {
			v.Outcome = model.Failed
			v.Summary = prose.Count(silent, "node") + " didn't answer."
			v.Next = fix.Or(model.Advise("To check these nodes, type %s.", c.Command("status")))
		}

		return v
	}
}
