package prose

import (
	"strings"
)

// Table lays out rows in columns, with two blanks between them.
func Table(rows [][]string) string {
	var width []int
	for _, row := range rows {
		for i, cell := range row {
			if i == len(width) {
				width = append(width, 0)
			}
			width[i] = max(width[i], len([]rune(cell)))
		}
	}

	var b strings.Builder
	for _, row := range rows {
		line := ""
		for i, cell := range row {
			line += cell + strings.Repeat(" ", width[i]-len([]rune(cell))+2)
		}
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}

	return b.String()
}

// CutTable divides a text that has a Table of some rows, or of their first ones. It returns the rows that the text has, with the
// text around them. Without such a table, before is the whole text. A stored report has only its text and all its rows.
func CutTable(text string, rows [][]string) (before string, shown [][]string, after string) {
	for n := min(len(rows), strings.Count(text, "\n")); n > 1; n-- {
		if before, after, found := strings.Cut(text, Table(rows[:n])); found {
			return before, rows[:n], after
		}
	}
	return text, nil, ""
}
