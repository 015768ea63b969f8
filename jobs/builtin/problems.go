package builtin

import (
	"context"
	"fmt"
	"slices"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

var problemsCommand = definition{reply: call.listProblems, effect: model.Read, op: model.Operation{
	Name: "problems", Overridable: true,
	Summary: "list all that is wrong or waits, each with its level, its subject and its next step",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 35, Text: "what needs you"},
	Detail: "The daily report, the Home tab and the alerts show parts of this list. It comes from the last checks, and contacts no host.\n" +
		"To silence a problem that you know of, give its subject to `mute`.",
	Example: "problems @prod",
}}

const (
	// A screen has maxProblemRows, and the table maxListedProblems.
	maxProblemRows    = 15
	maxListedProblems = 2000
	maxProblemText    = 300
)

// listsOf returns the problems of some clusters. Those of alsbot itself come last, unless the call names a cluster or a group.
func (c call) listsOf(tx store.Tx, clusters access.Clusters) ([]problem.List, error) {
	return report.Lists(tx, c.Config, clusters, c.named() == "")
}

func (c call) listProblems(ctx context.Context) (reply.Answer, error) {
	seen, err := c.clusters(ctx)
	var lists []problem.List
	if err == nil {
		err = c.Store.View(ctx, func(tx store.Tx) (err error) {
			lists, err = c.listsOf(tx, seen)
			return err
		})
	}
	if err != nil {
		return reply.Answer{}, err
	}

	all := problem.Entries(lists...)
	headline := problem.Headline(all)
	if len(all) == 0 {
		return reply.Answer{Text: headline.Text, Screen: []model.Line{headline}}, nil
	}

	t := newTable("CLUSTER", "LEVEL", "SUBJECT", "SINCE", "PROBLEM", "NEXT", "BY HAND")
	screen := []model.Line{headline}
	var steps []reply.Filled
	for _, e := range all[:min(len(all), maxListedProblems)] {
		since := ""
		if !e.Since.IsZero() {
			since = prose.Written(e.Since)
		}

		t.row(e.Where(), e.Level, e.Subject, since, printed.Printable(e.Sentence(), maxProblemText), e.Next, e.ByHand)
		if len(screen) <= maxProblemRows {
			screen = append(screen, e.Row())
		}

		step := reply.Filled{Label: e.Next, Command: e.Next}
		if e.NeedsPerson() && e.Next != "" && len(steps) < model.MaxOffers && !slices.Contains(steps, step) {
			steps = append(steps, step)
		}
	}

	if more := len(all) - maxProblemRows; more > 0 {
		screen = append(screen, model.Line{Text: fmt.Sprintf("There %s %d more. On the alsbot host, `alsbot problems --json` lists all.",
			prose.IsOrAre(more), more)})
	}

	ans := t.answer(headline.Text)
	ans.Screen, ans.Forms = screen, steps
	return ans, nil
}
