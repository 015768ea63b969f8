package status

import (
	"fmt"
	"slices"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

var stepHistory = probe.KatoStepID("history")

// History is `history`, which shows the kato commands that alsbot or anyone else ran in the cluster.
var History = model.Operation{
	Name: "history", Family: family, Effect: model.FixedEffect(model.Read),
	Summary: "show the kato commands that anyone ran in the cluster",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 120, Text: "who ran which kato command"},
	Example: "history @prod",
	Flags:   model.NodeFlag("only this node"),
	Plan:    probe.PlanKatoRead(stepHistory, func(r model.Request) []string { return r.WithNode("history", "--json") }),
	Judge:   probe.JudgeAnswer(stepHistory, judgeHistory),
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

// judgeHistory shows the latest actions of kato's history as a table, oldest first. If only a part of the answer could be read, it shows
// that part.
func judgeHistory(answer model.Result) model.Verdict {
	actions, err := probe.ReadAnswer(answer, answer.Step, kato.ReadHistory)
	if err == nil && len(actions) == 0 {
		return model.Verdict{Outcome: model.Succeeded, Summary: "kato's history is empty."}
	}

	// If the layout is unknown and no action was recognized, people get kato's output as it is.
	if err != nil && len(actions) == 0 {
		if v, isShowable := probe.ShownAsItIs(answer); isShowable {
			return v
		}
	}

	if probe.NewestFirst(actions) {
		slices.Reverse(actions)
	}

	const (
		maxActions       = 50
		maxCommandLength = 300
	)
	skipped := max(0, len(actions)-maxActions)
	rows := [][]string{{"AT", "NODE", "STATUS", "COMMAND"}}
	for _, a := range actions[skipped:] {
		rows = append(rows, []string{toSecond(a.When), a.Node, a.Status, printed.Printable(a.Command, maxCommandLength)})
	}

	v := model.Verdict{Outcome: model.Succeeded, Whole: skipped == 0, Summary: prose.Count(len(actions), "action") + ".",
		Report: prose.Table(rows), Table: rows}
	if skipped > 0 {
		v.Summary = fmt.Sprintf("The last %d of %d actions.", maxActions, len(actions))
	}
	if err != nil {
		return probe.PartialVerdict(err, prose.Count(len(actions), "action"), v)
	}

	return v
}
