package view

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// screenMessage renders a result that comes with a ready layout, a screen, such as that of `status`. The screen's first line is the
// headline, and the others are rows, for example one for each host. The next step and the requester follow.
func screenMessage(card *card, r runs.Run, screen []model.Line) Message {
	shown := runview.Of(r)
	icon := cmp.Or(runview.HeadlineIcon(screen), shown.Icon)
	first, rest := phrase.FirstSentence(screen[0].Text)
	card.line(card.text(icon+" "), card.boldText(first), card.text(rest))
	notes := addScreenRows(card, withoutCommands(screen[1:], r.Offers()))

	const onlyStops = false
	addFindings(card, r, onlyStops)
	addNext(card, r, shown.Next)
	for _, row := range screen { // Where Slack refuses buttons, people need the commands that the rows have left out.
		if slices.Contains(r.Offers(), string(row.Do)) {
			card.noButtonsHint += " " + card.Cleaner.Line(row.Do.String())
		}
	}
	addEndButtons(card, r)

	addRequester(card, r, nil)
	addSharedNote(card, r)
	addReason(card, r)
	addPlace(card, r)
	card.context(append(notes, "run "+r.ID)...)
	return card.finish(fallbackText(r))
}

// withoutCommands returns the rows of a screen without some of their commands, which have buttons.
func withoutCommands(rows []model.Line, buttoned []string) []model.Line {
	rows = slices.Clone(rows)
	for i, row := range rows {
		if slices.Contains(buttoned, string(row.Do)) {
			rows[i].Do = ""
		}
	}
	return rows
}

// addScreenRows adds the rows of a result, such as the hosts in `status`, as far as they fit. Lines that are marked Small belong in the
// small print at the end of the message, so it returns them and doesn't add them.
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

// screenLines renders the rows of a result, such as the hosts in `status`. Each line has an icon, a name in bold (Head), and a text.
// The rows that don't fit into the message are counted.
func screenLines(card *card, rows []model.Line) (lines [][]span) {
	for i, row := range rows {
		if card.remaining < len(row.Head)+len(row.Text)+len(row.Do)+omissionLength {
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
		if row.Do != "" {
			lines = append(lines, []span{card.code(strings.TrimSpace(card.Slash + " " + string(row.Do)))})
		}
	}

	return lines
}
