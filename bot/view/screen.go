package view

import (
	"cmp"
	"slices"

	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// screenMessage renders the result of a read that has a screen: a headline, a few rows, and the next step.
func screenMessage(card *card, r runs.Run, screen []model.Line) Message {
	said := runview.Of(r)
	first, rest := phrase.FirstSentence(screen[0].Text)
	card.line(card.text(cmp.Or(runview.HeadlineIcon(screen), said.Icon)+" "), card.boldText(first), card.text(rest))
	small := addScreenRows(card, screen[1:])
	addFindings(card, r, false)
	addNext(card, r, said.Next)
	addEndButtons(card, r)
	addRequester(card, r, nil)
	addSharedNote(card, r)
	if r.Request.Reason != "" {
		card.line(card.text("Why: "), card.quote(r.Request.Reason))
	}

	addPlace(card, r)
	card.context(append(small, "run "+r.ID)...)
	return card.finish(fallbackText(r))
}

// addScreenRows adds the rows and notes of a screen, as far as there is room. It returns the small print.
func addScreenRows(card *card, screen []model.Line) (small []string) {
	for _, l := range screen {
		if l.Small {
			small = append(small, l.Text)
		}
	}
	card.lines(screenLines(card, slices.DeleteFunc(slices.Clone(screen), func(l model.Line) bool { return l.Small }))...)
	return small
}

func screenLines(card *card, rows []model.Line) (lines [][]span) {
	for i, l := range rows {
		if card.remaining < len(l.Head)+len(l.Text)+omissionLength {
			card.truncated = true
			return append(lines, []span{card.text("… and " + prose.Count(len(rows)-i, "more row"))})
		}

		var line []span
		if l.Icon != "" {
			line = append(line, card.text(l.Icon+" "))
		}
		if l.Head != "" {
			line = append(line, card.bold(l.Head), card.text("  "))
		}

		lines = append(lines, append(line, card.text(l.Text)))
	}

	return lines
}
