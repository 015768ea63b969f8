package prose

import (
	"strings"
	"unicode/utf8"
)

// Table lays out rows in columns, with two spaces between them.
func Table(rows [][]string) string {
	var widths []int
	for _, row := range rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}

	const gap = 2
	var b strings.Builder
	for _, row := range rows {
		line := ""
		for i, cell := range row {
			padding := widths[i] - utf8.RuneCountInString(cell) + gap
			line += cell + strings.Repeat(" ", padding)
		}
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}

	return b.String()
}

// CutTable finds a table in the text of a stored report, which keeps only its text and all rows of its table. The text may show just the
// first two or more of the rows, laid out by Table. CutTable returns the rows that the text shows, with the text before and after them.
// If there is no such table, before is the whole text.
func CutTable(text string, rows [][]string) (before string, shown [][]string, after string) {
	maxShown := min(len(rows), strings.Count(text, "\n"))
	for n := maxShown; n > 1; n-- {
		if before, after, found := strings.Cut(text, Table(rows[:n])); found {
			return before, rows[:n], after
		}
	}
	return text, nil, ""
}
