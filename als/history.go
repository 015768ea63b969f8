package als

import (
	"fmt"
	"slices"
	"time"

	"alsbot/als/kato"
)

// kato's history lists the commands that were run on the cluster, by alsbot or
// by anyone else.

var stepHistory = katoStepID("history")

var opHistory = Operation{
	Name: "history", Family: familyRoles, Effect: always(Read),
	Summary: "show the kato commands that anyone ran in the cluster",
	Listing: Listing{Topic: TopicCheck, Rank: 120, Text: "who ran which kato command"},
	Example: "history @prod",
	Flags:   nodeFlag("this node only"),
	Plan:    planKatoRead(stepHistory, func(r Request) []string { return withNode(r, "history", "--json") }),
	Judge:   judgeAnswer(stepHistory, judgeHistory),
}

// toSecond shortens a time that kato wrote to seconds. It returns a text that
// is no such time unchanged.
func toSecond(when string) string {
	t, err := time.Parse(time.RFC3339Nano, when)
	if err != nil {
		return when
	}
	return t.UTC().Format("2006-01-02 15:04:05 UTC")
}

func judgeHistory(answer Result) Verdict {
	actions, err := readAnswer(answer, answer.Step, kato.ReadHistory)
	if err == nil && len(actions) == 0 {
		return Verdict{Outcome: Succeeded, Summary: "kato's history is empty."}
	}
	if shown, only := shownAsItIs(answer); err != nil && len(actions) == 0 && only {
		return shown
	}
	if newestFirst(actions) {
		slices.Reverse(actions)
	}
	const most, commandShown = 50, 300
	skipped := max(0, len(actions)-most)
	rows := [][]string{{"AT", "NODE", "STATUS", "COMMAND"}}
	for _, a := range actions[skipped:] {
		rows = append(rows, []string{toSecond(a.When), a.Node, a.Status, kato.Printable(a.Command, commandShown)})
	}
	v := Verdict{Outcome: Succeeded, Whole: skipped == 0, Summary: count(len(actions), "action") + ".", Report: table(rows), Table: rows}
	if skipped > 0 {
		v.Summary = fmt.Sprintf("The last %d of %d actions.", most, len(actions))
	}
	if err != nil {
		return partRead(err, count(len(actions), "action"), v)
	}
	return v
}
