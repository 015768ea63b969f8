package main

import (
	"cmp"
	"io"
	"regexp"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// A terminal that doesn't report its size is assumed to have this one.
const usualColumns, usualLines = 80, 24

// width returns the number of columns for a layout that can't do without one.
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

// wrap breaks a line at blanks, and indents the lines after the first. A word that is too long stays whole, so that it can be copied.
// ansi.Wordwrap can't do this job: it also breaks at hyphens, which would tear flags and the names of hosts.
func wrap(text string, width, indent int) string {
	if width <= 0 || ansi.StringWidth(text) <= width {
		return text
	}

	var b strings.Builder
	at := 0
	for _, word := range unbreakable.FindAllString(text, -1) {
		if at > indent && at+ansi.StringWidth(word) > width {
			b.WriteByte('\n')
			word = strings.Repeat(" ", indent) + strings.TrimLeft(word, " ")
			at = 0
		}
		b.WriteString(word)
		at += ansi.StringWidth(word)
	}

	return b.String()
}

// synopsis matches the optional flags in the description of a command's form.
var synopsis = regexp.MustCompile(` \[--\w`)

// longestWord returns the width below which wrap can't bring a text.
func longestWord(text string) (width int) {
	for _, word := range unbreakable.FindAllString(text, -1) {
		width = max(width, ansi.StringWidth(strings.TrimLeft(word, " ")))
	}
	return width
}

// paragraphs formats alsbot's own text for the screen. An indented line is something to copy, and is never wrapped.
func (s screen) paragraphs(text string) string {
	lines := strings.Split(s.plain(text), "\n")
	for i, l := range lines {
		if s.terminal { // Nobody pastes a synopsis, so it may be wrapped.
			l = inTicks.ReplaceAllStringFunc(l, func(span string) string {
				if synopsis.MatchString(span) {
					return strings.Trim(span, "`")
				}
				return span
			})
		}

		if strings.HasPrefix(l, "- ") {
			lines[i] = wrap(l, s.columns, len("- "))
		} else if !strings.HasPrefix(l, " ") && !strings.HasPrefix(l, "\t") {
			lines[i] = wrap(l, s.columns, 0)
		}
	}

	return s.words(strings.Join(lines, "\n"))
}

// lastColumn matches the part of a line that stands before its last column, or else its indentation and its bullet.
var lastColumn = regexp.MustCompile(`^.*[^ ]  +|^ *(?:[-•] )?`)

// hanging wraps each line of a text in columns, so that its last column goes on below itself.
func (s screen) hanging(text string) string {
	lines := strings.Split(text, "\n")
	for i, l := range lines {
		head := lastColumn.FindString(l)
		indent := ansi.StringWidth(head)
		if s.columns-indent < max(minLastColumn, longestWord(l[len(head):])) {
			indent = len(l) - len(strings.TrimLeft(l, " ")) + len(rowIndent)
		}
		lines[i] = wrap(l, s.columns, indent)
	}
	return strings.Join(lines, "\n")
}

// wrapped is like shown, for whole lines whose last column may be too long for the terminal.
type wrapped struct{ out io.Writer }

func (w wrapped) Write(p []byte) (int, error) {
	s := screenOf(w.out)
	if !s.terminal {
		return w.out.Write(p)
	}
	_, err := io.WriteString(w.out, s.words(s.hanging(s.plain(string(p)))))
	return len(p), err
}
