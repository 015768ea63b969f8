package view

import (
	"cmp"

	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// screenMessage renders the result of a read that has a screen: a headline, a few rows, and the next step.
func screenMessage(card *card, r runs.Run, screen []model.Line) Message {
	shown := runview.Of(r)
	icon := cmp.Or(runview.HeadlineIcon(screen), shown.Icon)
	first, rest := phrase.FirstSentence(screen[0].Text)
	card.line(card.text(icon+" "), card.boldText(first), card.text(rest))
	notes := addScreenRows(card, screen[1:])

	const onlyStops = false
	addFindings(card, r, onlyStops)
	addNext(card, r, shown.Next)
	addEndButtons(card, r)

	addRequester(card, r, nil)
	addSharedNote(card, r)
	addReason(card, r)
	addPlace(card, r)
	card.context(append(notes, "run "+r.ID)...)
	return card.finish(fallbackText(r))
}

// addScreenRows adds the lines of a screen, as far as they fit. It returns the notes that belong in the small print, and doesn't add them.
func addScreenRows(card *card, screen []model.Line) (notes []string) {
	var rows []model.Line
	for _, line := range screen {
		if line.Small {
			notes = append(notes, line.Text)
		} else {
			rows = append(rows, line)
		}
	}

	card.lines(screenLines(card, rows)...)
	return notes
}

// screenLines returns a line for each row of a screen: its icon, its head in bold, and its text. The rows that don't fit are counted.
func screenLines(card *card, rows []model.Line) (lines [][]span) {
	for i, row := range rows {
		if card.remaining < len(row.Head)+len(row.Text)+omissionLength {
			card.truncated = true
			return append(lines, []span{card.text("… and " + prose.Count(len(rows)-i, "more row"))})
		}

		var line []span
		if row.Icon != "" {
			line = append(line, card.text(row.Icon+" "))
		}
		if row.Head != "" {
			line = append(line, card.bold(row.Head), card.text("  "))
		}
		line = append(line, card.text(row.Text))
		lines = append(lines, line)
	}

	return lines
}
