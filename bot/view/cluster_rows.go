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

// addClusterRows adds at most maxRows rows, and only names the remaining clusters. Space for all names is set aside first, so that long
// rows push no cluster off the list.
func addClusterRows(card *card, rows []report.Row, maxRows int) {
	spaceForNames := omissionLength
	for _, row := range rows {
		spaceForNames += nameLength(row)
	}

	var lines [][]span
	for _, row := range rows[:min(len(rows), maxRows)] {
		rowLength := min(utf8.RuneCountInString(row.Text), maxRowText) + rowOverhead
		if card.remaining-spaceForNames < rowLength {
			break
		}
		lines = append(lines, clusterRow(card, row))
		spaceForNames -= nameLength(row)
	}

	for blockLines := range slices.Chunk(lines, rowsInBlock) {
		card.line(joinTightly(blockLines))
	}

	addClusterNames(card, rows[len(lines):])
}

// joinTightly joins lines, and merges neighboring pieces of plain text. The result looks the same, and needs fewer bytes.
func joinTightly(lines [][]span) (joined span) {
	var previous *slack.RichTextSectionTextElement // the last element of joined, if that is plain text
	for i, line := range lines {
		if i > 0 {
			line = append([]span{richText("\n", nil)}, line...)
		}

		for _, element := range slices.Concat(line...) {
			text, isText := element.(*slack.RichTextSectionTextElement)
			if !isText || text.Style != nil {
				joined = append(joined, element)
				previous = nil
				continue
			}

			// richText splits a text after a "<" that could start a mention. Those pieces have to stay apart.
			if previous != nil && !strings.HasSuffix(previous.Text, "<") {
				previous.Text += text.Text
				continue
			}

			joined = append(joined, element)
			previous = text
		}
	}

	return joined
}

// nameLength returns the space that a cluster takes in a list of names.
func nameLength(row report.Row) int { return len(row.Name) + len(", @") }

// clusterRow returns the line of a cluster in a list: its icon, its name, since when it is unreachable, and its shortened text.
func clusterRow(card *card, row report.Row) []span {
	line := []span{card.text(rowIcon(row) + " "), card.bold("@" + row.Name)}
	if !row.Unreachable.IsZero() {
		line = append(line, card.text(unreachableSince), date(row.Unreachable))
	}
	if row.Text != "" {
		line = append(line, card.text(": "+phrase.Shorten(row.Text, maxRowText)))
	}
	return line
}

// rowIcon returns the icon for a cluster's health in a list of clusters.
func rowIcon(row report.Row) string {
	switch {
	// With the state Good, Intended means that the cluster has problems, and people muted all of them.
	case row.State == report.Good && row.Intended:
		return model.IconKnown
	case row.State == report.Good:
		return "✅"
	case row.State == report.Unknown:
		return "❓"
	case row.Urgent():
		return urgentIcon
	}

	return concernIcon
}

// addClusterNames names clusters, with a line for each icon. The clusters whose names don't fit are only counted.
func addClusterNames(card *card, rows []report.Row) {
	var lines [][]span
	for len(rows) > 0 && card.remaining > nameLength(rows[0])+omissionLength {
		// A line takes the next clusters, as long as they have the same icon and fit.
		icon := rowIcon(rows[0])
		space := min(card.remaining-omissionLength, maxLine)
		var names []string
		for _, row := range rows {
			if rowIcon(row) != icon || nameLength(row) > space {
				break
			}
			names = append(names, "@"+row.Name)
			space -= nameLength(row)
		}

		rows = rows[len(names):]
		lines = append(lines, []span{card.text(icon + " " + strings.Join(names, ", "))})
	}

	card.lines(lines...)
	addOmitted(card, len(rows), "cluster", ".")
}
