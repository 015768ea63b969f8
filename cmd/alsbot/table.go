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
	rowIndent = "  " // A row that is too long for one line continues with this indentation.
	// minLastColumn is the narrowest last column that is still easy to read when it is wrapped.
	minLastColumn = 24
)

// table prints rows in columns, two blanks apart.
func table(out io.Writer, rows [][]string) error {
	_, err := io.WriteString(out, screenOf(out).table(rows))
	return err
}

// headerRow matches a row that contains only the names of columns.
var headerRow = regexp.MustCompile(`^[A-Z]{2}[A-Z ]*$`)

// table lays out rows in columns. On a terminal that is too narrow, it wraps the last column. If the other columns leave too little
// space for that, a row continues in indented lines.
func (s screen) table(rows [][]string) string {
	var widths []int
	cells := make([][]string, len(rows))
	for r, row := range rows {
		for i, cell := range row {
			cell = strings.ReplaceAll(s.plain(cell), "\n", " ")
			cells[r] = append(cells[r], cell)
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], s.cellWidth(cell))
		}
	}

	var b strings.Builder
	for _, row := range cells {
		s.writeRow(&b, row, widths)
	}
	return b.String()
}

// cellWidth returns how many columns a cell takes. For a pipe it counts characters, because programs may cut columns in that way.
func (s screen) cellWidth(cell string) int {
	if !s.terminal {
		return utf8.RuneCountInString(cell)
	}
	return ansi.StringWidth(cell)
}

// writeRow writes one row of a table whose columns have these widths. A cell that doesn't fit moves to an indented new line, unless it
// is the last cell and has enough space to wrap where it stands.
func (s screen) writeRow(b *strings.Builder, row []string, widths []int) {
	isHeader := headerRow.MatchString(strings.Join(row, " "))
	var cursor, pad int // cursor is the current column, and pad is the number of blanks before the next cell.
	for i, cell := range row {
		start := cursor + pad
		width := s.cellWidth(cell)
		overflows := s.columns > 0 && start+width > s.columns
		wrapsInPlace := i == len(row)-1 && s.columns-start >= max(minLastColumn, longestWord(cell))
		if cursor > 0 && overflows && !wrapsInPlace {
			b.WriteByte('\n')
			start, pad = len(rowIndent), len(rowIndent)
		}

		text := wrap(cell, s.columns-start, 0)
		text = strings.ReplaceAll(text, "\n", "\n"+strings.Repeat(" ", start))
		if isHeader {
			text = s.styled(bold, text)
		}
		b.WriteString(strings.Repeat(" ", pad) + s.paint(text))

		cursor = start + width
		pad = widths[i] - width + columnGap
	}
	b.WriteByte('\n')
}

// showReport prints a text that is laid out in columns. If rows is a table in that text, a terminal gets the table fitted to its width.
func showReport(out io.Writer, text string, rows [][]string) {
	s := screenOf(out)
	if !s.terminal {
		showRaw(out, text)
		return
	}

	text = strings.TrimRight(text, "\n") + "\n"
	if before, tableRows, after := prose.CutTable(text, rows); tableRows != nil {
		printLine(out, s.report(before)+s.table(tableRows)+s.report(after))
		return
	}

	printLine(out, s.report(text))
}

// report wraps a text that is laid out in columns, and makes its headers stand out. An example stays whole, so that it can be copied.
func (s screen) report(text string) string {
	lines := strings.Split(s.plain(text), "\n")
	for i, l := range lines {
		switch {
		case headerRow.MatchString(l):
			lines[i] = s.styled(bold, l)
		case !strings.HasPrefix(l, grammar.ExampleLabel):
			lines[i] = s.hanging(l)
		}
	}
	return strings.Join(lines, "\n")
}
