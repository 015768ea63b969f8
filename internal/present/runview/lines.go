package runview

import (
	"strings"

	"alsbot/internal/model"
)

// Paragraphs divides the lines of a verdict into their paragraphs, and leaves out the small print.
func Paragraphs(lines []model.Line) (all [][]model.Line) {
	for _, l := range lines {
		if l.Small {
			continue
		}
		if l.Opens || all == nil {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], l)
	}
	return all
}

// SmallPrint returns the texts of the lines that belong below the paragraphs.
func SmallPrint(lines []model.Line) (texts []string) {
	for _, l := range lines {
		if l.Small {
			texts = append(texts, l.Text)
		}
	}
	return texts
}

// Plain returns a line as plain text, with its icon.
func Plain(l model.Line) string { return strings.TrimSpace(l.Icon + " " + l.Text) }
