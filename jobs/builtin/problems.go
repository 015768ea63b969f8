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
	maxProblemRows    = 15   // rows of the screen
	maxListedProblems = 2000 // rows of the table
	maxProblemText    = 300  // characters of a problem's text in the table
)

// problemsOfClusters returns a list of problems for each cluster. Those of alsbot itself come last, unless the command names a cluster or
// a group.
func (c call) problemsOfClusters(tx store.Tx, clusters access.Clusters) ([]problem.List, error) {
	return report.Lists(tx, c.Config, clusters, c.named() == "")
}

// listProblems answers `problems` with the problems of the clusters that the call means, as a table and as a shorter screen. The first
// few next steps that need a person get a button.
func (c call) listProblems(ctx context.Context) (reply.Answer, error) {
	visible, err := c.clusters(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	var lists []problem.List
	err = c.Store.View(ctx, func(tx store.Tx) (err error) {
		lists, err = c.problemsOfClusters(tx, visible)
		return err
	})
	if err != nil {
		return reply.Answer{}, err
	}

	entries := problem.Entries(lists...)
	headline := problem.Headline(entries)
	if len(entries) == 0 {
		return reply.Answer{Text: headline.Text, Screen: []model.Line{headline}}, nil
	}

	t := newTable("CLUSTER", "LEVEL", "SUBJECT", "SINCE", "PROBLEM", "NEXT", "BY HAND")
	screen := []model.Line{headline}
	var steps []reply.Filled
	for _, entry := range entries[:min(len(entries), maxListedProblems)] {
		since := ""
		if !entry.Since.IsZero() {
			since = prose.Written(entry.Since)
		}

		t.row(entry.Where(), entry.Level, entry.Subject, since, printed.Printable(entry.Sentence(), maxProblemText), entry.Next,
			entry.ByHand)
		if len(screen) <= maxProblemRows {
			screen = append(screen, entry.Row())
		}

		step := reply.Filled{Label: entry.Next, Command: entry.Next}
		hasStepForPerson := entry.NeedsPerson() && entry.Next != ""
		if hasStepForPerson && len(steps) < model.MaxOffers && !slices.Contains(steps, step) {
			steps = append(steps, step)
		}
	}

	if more := len(entries) - maxProblemRows; more > 0 {
		screen = append(screen, model.Line{Text: fmt.Sprintf("There %s %d more. On the alsbot host, `alsbot problems --json` lists all.",
			prose.IsOrAre(more), more)})
	}

	// The buttons alone don't end such a problem. One instruction is enough, because the worst problem comes first.
	if worst := entries[0]; worst.NeedsPerson() && worst.ByHand != "" {
		screen = append(screen, model.Line{Text: "To do: " + worst.ByHand})
	}

	ans := t.answer(headline.Text)
	ans.Screen, ans.Forms = screen, steps
	return ans, nil
}
