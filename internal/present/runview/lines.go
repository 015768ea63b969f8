package runview

import (
	"strings"

	"alsbot/internal/model"
)

// Paragraphs divides the lines of a run's answer into paragraphs, each of which begins at a line that is marked Opens. It leaves out the
// small print.
func Paragraphs(lines []model.Line) (paragraphs [][]model.Line) {
	for _, line := range lines {
		if line.Small {
			continue
		}
		if line.Opens || paragraphs == nil {
			paragraphs = append(paragraphs, nil)
		}

		last := len(paragraphs) - 1
		paragraphs[last] = append(paragraphs[last], line)
	}
	return paragraphs
}

// SmallPrint returns the texts of the lines of small print, which belong below the paragraphs.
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
