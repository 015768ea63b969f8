package main

import (
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/charmbracelet/x/ansi"

	"alsbot/internal/ops/grammar"
	"alsbot/internal/text/prose"
)

const (
	columnGap = 2
	rowIndent = "  " // A row that is too long for one line goes on with this indentation.
	// minLastColumn is the narrowest last column that is still easy to read when it is wrapped.
	minLastColumn = 24
)

// table prints rows in columns, two blanks apart.
func table(out io.Writer, rows [][]string) error {
	_, err := io.WriteString(out, screenOf(out).table(rows))
	return err
}

// header matches a row that has only the names of columns.
var header = regexp.MustCompile(`^[A-Z]{2}[A-Z ]*$`)

// table lays out rows. On a terminal that is too narrow, it wraps the last column. If the other columns leave no room for that, a row
// goes on in indented lines.
func (s screen) table(rows [][]string) string {
	measure := ansi.StringWidth
	if !s.terminal { // Programs may cut a pipe's columns by counting characters.
		measure = utf8.RuneCountInString
	}

	var width []int
	cells := make([][]string, len(rows))
	for r, row := range rows {
		for i, cell := range row {
			cells[r] = append(cells[r], strings.ReplaceAll(s.plain(cell), "\n", " "))
			if i == len(width) {
				width = append(width, 0)
			}
			width[i] = max(width[i], measure(cells[r][i]))
		}
	}

	var b strings.Builder
	for _, row := range cells {
		isHeader := header.MatchString(strings.Join(row, " "))
		var at, pad int // at is the cursor's column, and pad is the number of blanks before the next cell.
		for i, cell := range row {
			start := at + pad
			wrapsInPlace := i == len(row)-1 && s.columns-start >= max(minLastColumn, longestWord(cell))
			if at > 0 && s.columns > 0 && start+measure(cell) > s.columns && !wrapsInPlace {
				b.WriteByte('\n')
				start, pad = len(rowIndent), len(rowIndent)
			}

			text := strings.ReplaceAll(wrap(cell, s.columns-start, 0), "\n", "\n"+strings.Repeat(" ", start))
			if isHeader {
				text = s.styled(bold, text)
			}

			b.WriteString(strings.Repeat(" ", pad) + s.paint(text))
			at = start + measure(cell)
			pad = width[i] - measure(cell) + columnGap
		}

		b.WriteByte('\n')
	}

	return b.String()
}

// showReport prints a text in columns. If rows is a table in that text, a terminal gets the table fitted to its width.
func showReport(out io.Writer, text string, rows [][]string) {
	s := screenOf(out)
	if !s.terminal {
		showRaw(out, text)
		return
	}

	text = strings.TrimRight(text, "\n") + "\n"
	if before, shown, after := prose.CutTable(text, rows); shown != nil {
		line(out, s.report(before)+s.table(shown)+s.report(after))
		return
	}

	line(out, s.report(text))
}

// report wraps a text in columns, and makes its headers stand out.
func (s screen) report(text string) string {
	lines := strings.Split(s.plain(text), "\n")
	for i, l := range lines {
		switch {
		case header.MatchString(l):
			lines[i] = s.styled(bold, l)
		case !strings.HasPrefix(l, grammar.ExampleLabel):
			lines[i] = s.hanging(l)
		}
	}
	return strings.Join(lines, "\n")
}
