package view

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/bot/phrase"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
)

// A list of clusters has one row for each, the worst first. If the rows don't all fit, the last clusters are only named.

const (
	maxRowsAtHome   = 200
	maxRowsInAnswer = 60 // More rows would exceed the size of an acknowledgement.
	maxRowText      = 150
	rowsInBlock     = 25
	rowOverhead     = 30 // the length of a row besides its name and its text
)

// addClusterRows adds at most most rows, and names the remaining clusters. Room for the names is set aside first, so that long
// rows push no cluster off the list.
func addClusterRows(card *card, rows []report.Row, most int) {
	forNames := omissionLength
	for _, r := range rows {
		forNames += nameLength(r)
	}

	var lines [][]span
	for _, r := range rows[:min(len(rows), most)] {
		if card.remaining-forNames < min(utf8.RuneCountInString(r.Text), maxRowText)+rowOverhead {
			break
		}
		lines = append(lines, clusterRow(card, r))
		forNames -= nameLength(r)
	}

	for some := range slices.Chunk(lines, rowsInBlock) {
		card.line(joinTightly(some))
	}

	addClusterNames(card, rows[len(lines):])
}

// joinTightly joins lines, and merges neighboring pieces of plain text. The result looks the same, and needs fewer bytes.
func joinTightly(lines [][]span) (joined span) {
	var last *slack.RichTextSectionTextElement // the last element of joined, if that is plain text
	for i, line := range lines {
		if i > 0 {
			line = append([]span{richText("\n", nil)}, line...)
		}

		for _, element := range slices.Concat(line...) {
			text, plain := element.(*slack.RichTextSectionTextElement)
			if !plain || text.Style != nil {
				text = nil
			}
			if text != nil && last != nil && !strings.HasSuffix(last.Text, "<") { // richText has split a mention after that sign.
				last.Text += text.Text
				continue
			}
			joined = append(joined, element)
			last = text
		}
	}

	return joined
}

func nameLength(r report.Row) int { return len(r.Name) + len(", @") }

func clusterRow(card *card, r report.Row) []span {
	line := []span{card.text(rowIcon(r) + " "), card.bold("@" + r.Name)}
	if !r.Unreachable.IsZero() {
		line = append(line, card.text(unreachableSince), date(r.Unreachable))
	}
	if r.Text != "" {
		line = append(line, card.text(": "+phrase.Shorten(r.Text, maxRowText)))
	}
	return line
}

func rowIcon(r report.Row) string {
	switch {
	case r.State == report.Good && r.Intended:
		return model.IconKnown
	case r.State == report.Good:
		return "✅"
	case r.State == report.Unknown:
		return "❓"
	case r.Urgent():
		return urgentIcon
	}

	return concernIcon
}

// addClusterNames names clusters, with a paragraph for each icon. It counts those for which even a name has no room.
func addClusterNames(card *card, rows []report.Row) {
	var lines [][]span
	for len(rows) > 0 && card.remaining > nameLength(rows[0])+omissionLength {
		icon := rowIcon(rows[0])
		space := min(card.remaining-omissionLength, maxLine)
		var names []string
		for len(rows) > 0 && rowIcon(rows[0]) == icon && nameLength(rows[0]) <= space {
			names = append(names, "@"+rows[0].Name)
			space -= nameLength(rows[0])
			rows = rows[1:]
		}
		lines = append(lines, []span{card.text(icon + " " + strings.Join(names, ", "))})
	}

	card.lines(lines...)
	addOmitted(card, len(rows), "cluster", ".")
}
