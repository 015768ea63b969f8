package view

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
)

// shortReport renders a result that consists of a few paragraphs, such as the daily report. A paragraph may have a button for the command
// that it suggests. The details are in a collapsed section, or in the thread.
func shortReport(card *card, r runs.Run) Message {
	verdict := r.Verdict
	offers := r.Offers()
	addedButton := false
	for _, paragraph := range runview.Paragraphs(verdict.Lines) {
		var lines [][]span
		for _, line := range paragraph {
			lines = append(lines, reportLine(card, line))
		}
		card.lines(lines...)

		// The first line of a paragraph names its cluster, and the command of its button.
		position := slices.Index(offers, string(paragraph[0].Do))
		if position < 0 {
			continue
		}
		b := offerButton(card, r, position, strings.TrimPrefix(paragraph[0].Head, "@"))
		if position == 0 {
			b.Style = slack.StylePrimary
		}
		card.add(slack.NewActionBlock("offers-"+r.ID+"-"+strconv.Itoa(position), b))
		addedButton = true
	}

	// The lines of a report that an earlier version of alsbot stored don't say where its buttons belong.
	if len(offers) > 0 && !addedButton {
		addEndButtons(card, r)
	}

	for _, chart := range verdict.Charts {
		card.chart(chart)
	}

	notes := runview.SmallPrint(verdict.Lines)
	if verdict.Whole { // The report contains all details, so no output is posted in the thread.
		card.folded(wordDetails, func() { card.pre(verdict.Report, maxReport) })
	} else {
		notes = slices.Insert(notes, 0, detailsInThread)
	}

	// A report that covers only some of the clusters shows its command, which names them.
	isOnSmallerGroup := r.Request.Group != "" && r.Request.Group != config.GroupAll
	if r.Request.Cluster != "" || isOnSmallerGroup {
		notes = append(notes, r.Brief())
	}

	addSharedNote(card, r)
	card.context(append(notes, "run "+r.ID)...)
	return card.finish(fallbackText(r))
}

// reportLine renders a line of the daily report: its icon, its beginning (Head) in bold, and its text. If the text begins with the head,
// the head isn't repeated.
func reportLine(card *card, line model.Line) (spans []span) {
	if line.Icon != "" {
		spans = append(spans, card.text(line.Icon+" "))
	}
	return append(spans, card.bold(line.Head), card.text(strings.TrimPrefix(line.Text, line.Head)))
}
