package runview

import (
	"strings"

	"alsbot/internal/model"
)

// Paragraphs divides the lines of a verdict into their paragraphs.
func Paragraphs(lines []model.Line) (all [][]model.Line) {
	for i, l := range lines {
		if l.Opens || i == 0 {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], l)
	}
	return all
}

// Plain returns a line as plain text, with its icon.
func Plain(l model.Line) string { return strings.TrimSpace(l.Icon + " " + l.Text) }
