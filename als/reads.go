package als

import "fmt"

// This file has ready-made values for the fields Plan and Judge of an Operation that only reads. Each of them works with a
// hand-written function in the other field, because both find the step by its ID.

// runKato is the common part of the IDs that katoStepID returns.
var runKato = stepID{"kato", "run kato"}

// katoStepID returns the ID for the step of a read that runs one kato command. word is the first word of the operation's name.
func katoStepID(word string) stepID { return runKato.of(word, " "+word) }

// planKatoRead returns a Plan that runs one kato command on the core. args returns the words that follow "kato".
func planKatoRead(id stepID, args func(Request) []string) func(Request, Cluster, Results) (Plan, error) {
	return func(r Request, c Cluster, _ Results) (Plan, error) {
		return readPlan(r, c.probe(id, args(r)...)), nil
	}
}

// judgeAnswer returns a Judge that passes the result of one step to judge, for example to showAnswer. The run fails if the
// step has no result.
func judgeAnswer(id stepID, judge func(answer Result) Verdict) func(Request, Cluster, Plan, Results) Verdict {
	return func(_ Request, _ Cluster, _ Plan, rs Results) Verdict {
		answer, ok := rs.find(id, "")
		if !ok {
			return noAnswer()
		}
		return judge(answer)
	}
}

// noAnswer returns the verdict on a read whose step has no result.
func noAnswer() Verdict {
	return Verdict{Outcome: Failed, Summary: "No answer.", Next: Advise("Try again.")}
}

// showAnswer accepts any complete answer of kato that is not empty. The verdict has no report, so people see the output itself.
func showAnswer(answer Result) Verdict {
	if f, bad := whyFailed(answer, completeOutput); bad {
		return nothingRead(f.Finding)
	}
	if shownLines(answer.Output) == 0 {
		return nothingRead(Finding{Text: "kato printed nothing"})
	}
	return Verdict{Outcome: Succeeded, Summary: fmt.Sprintf("kato's answer: %d lines.", shownLines(answer.Output))}
}

// planOnEveryNode returns a Plan that runs the same read-only command on every node, and continues if a node fails. The
// operation must set Survey, or the nodes are unknown.
func planOnEveryNode(id stepID, argv func(Cluster) []string) func(Request, Cluster, Results) (Plan, error) {
	return func(r Request, c Cluster, _ Results) (Plan, error) {
		p := readPlan(r)
		for _, ip := range c.ips() {
			p.Steps = append(p.Steps, id.probe(c.at(ip), argv(c)).tolerated().within(probeLimit))
		}
		return p, nil
	}
}

// nodeRow turns the output of one node into the text of its row in a table. An empty text means that the output is no answer.
// healthy is false if the answer needs attention.
type nodeRow func(output []byte) (text string, healthy bool)

// judgeEveryNode returns a Judge that shows a table with one row for each node. The run fails if a node didn't answer.
// unhealthy completes the summary "2 of 5 nodes …". If it is empty, the summary says only that all nodes answered.
func judgeEveryNode(id stepID, row nodeRow, unhealthy string) func(Request, Cluster, Plan, Results) Verdict {
	return func(_ Request, c Cluster, _ Plan, rs Results) Verdict {
		var rows [][]string
		silent, concerns, fix := 0, 0, Advice{}
		for _, ip := range c.ips() {
			r, _ := rs.find(id, c.at(ip))
			text, healthy := row(r.Output)
			if f, bad := whyFailed(r, completeOutput); bad || text == "" {
				silent++
				text, fix = "no answer: "+orNoneText(f.Text), fix.Or(f.Fix)
			} else if !healthy {
				concerns++
			}
			rows = append(rows, []string{nodeWords(ip), text})
		}
		v := Verdict{Outcome: Succeeded, Whole: true, Report: table(rows), Concern: concerns > 0}
		v.Summary = "All " + count(len(rows), "node") + " answered."
		if unhealthy != "" {
			v.Summary = fmt.Sprintf("%d of %s %s.", concerns, count(len(rows), "node"), unhealthy)
		}
		if silent > 0 {
			v.Outcome, v.Summary = Failed, count(silent, "node")+" didn't answer."
			v.Next = fix.Or(Advise("To check these nodes, type %s.", c.command("status")))
		}
		return v
	}
}
