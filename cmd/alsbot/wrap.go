package main

import (
	"cmp"
	"io"
	"regexp"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// A terminal that doesn't report its size is assumed to have this size.
const usualColumns, usualLines = 80, 24

// width returns the number of columns, or the usual number if the terminal doesn't report it.
func (s screen) width() int { return cmp.Or(s.columns, usualColumns) }

// redrawableLines returns how many lines can be redrawn. The cursor can't return to a line that has scrolled away.
func (s screen) redrawableLines() int { return max(1, cmp.Or(s.lines, usualLines)-2) }

// cut shortens a line to a width.
func (s screen) cut(text string, width int) string { return ansi.Truncate(text, width, s.plain("…")) }

// oneLine returns a text as a single line that the screen can show.
func (s screen) oneLine(text string) string { return strings.Join(strings.Fields(s.plain(text)), " ") }

// padded fills a cell with blanks up to a width.
func padded(cell string, width int) string {
	return cell + strings.Repeat(" ", max(0, width-ansi.StringWidth(cell)))
}

// unbreakable matches a word with the blanks before it. A command in back-ticks counts as a part of one word.
var unbreakable = regexp.MustCompile(" *(?:`[^`]+`|[^ ])+")

// wrap breaks a line at blanks so that it fits width, and indents the lines after the first. A word that is too long stays whole, so that
// it can be copied. ansi.Wordwrap can't do this job: it also breaks at hyphens, which would tear flags and the names of hosts.
func wrap(text string, width, indent int) string {
	if width <= 0 || ansi.StringWidth(text) <= width {
		return text
	}

	var b strings.Builder
	column := 0
	for _, word := range unbreakable.FindAllString(text, -1) {
		if column > indent && column+ansi.StringWidth(word) > width {
			b.WriteByte('\n')
			word = strings.Repeat(" ", indent) + strings.TrimLeft(word, " ")
			column = 0
		}
		b.WriteString(word)
		column += ansi.StringWidth(word)
	}

	return b.String()
}

// synopsis matches the optional flags in the description of a command's form.
var synopsis = regexp.MustCompile(` \[--\w`)

// longestWord returns the width of the longest word of a text. wrap can't make the text narrower than that.
func longestWord(text string) (width int) {
	for _, word := range unbreakable.FindAllString(text, -1) {
		width = max(width, ansi.StringWidth(strings.TrimLeft(word, " ")))
	}
	return width
}

// paragraphs formats alsbot's own text for the screen. An indented line is something to copy, and is never wrapped.
func (s screen) paragraphs(text string) string {
	lines := strings.Split(s.plain(text), "\n")
	for i, line := range lines {
		if s.terminal {
			line = inTicks.ReplaceAllStringFunc(line, unquoteSynopsis)
		}

		isIndented := strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t")
		switch {
		case strings.HasPrefix(line, "- "):
			lines[i] = wrap(line, s.columns, len("- "))
		case !isIndented:
			lines[i] = wrap(line, s.columns, 0)
		}
	}

	return s.formatSentence(strings.Join(lines, "\n"))
}

// unquoteSynopsis removes the back-ticks around a synopsis, and returns any other span unchanged. Nobody pastes a synopsis, so it may be
// wrapped.
func unquoteSynopsis(span string) string {
	if synopsis.MatchString(span) {
		return strings.Trim(span, "`")
	}
	return span
}

// lastColumn matches the part of a line that stands before its last column, or else its indentation and its bullet.
var lastColumn = regexp.MustCompile(`^.*[^ ]  +|^ *(?:[-•] )?`)

// hanging wraps each line of a text that is laid out in columns, so that its last column continues below itself. If that column is too
// narrow, the line continues with a small indentation instead.
func (s screen) hanging(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		head := lastColumn.FindString(line)
		indent := ansi.StringWidth(head)
		neededWidth := max(minLastColumn, longestWord(line[len(head):]))
		if s.columns-indent < neededWidth {
			leadingBlanks := len(line) - len(strings.TrimLeft(line, " "))
			indent = leadingBlanks + len(rowIndent)
		}
		lines[i] = wrap(line, s.columns, indent)
	}
	return strings.Join(lines, "\n")
}

// wrappingWriter works like formattingWriter, but also wraps the last column of each line. Each write must consist of whole lines.
type wrappingWriter struct{ out io.Writer }

func (w wrappingWriter) Write(p []byte) (int, error) {
	s := screenOf(w.out)
	if !s.terminal {
		return w.out.Write(p)
	}
	_, err := io.WriteString(w.out, s.formatSentence(s.hanging(s.plain(string(p)))))
	return len(p), err
}
