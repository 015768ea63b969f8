package main

import (
	"io"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

var marksOfIcons = map[string]mark{model.IconGood: markGood, model.IconWarn: markWarning, model.IconBad: markBad}

// showScreen prints a screen, which is a summary as `status` shows it, on a terminal, with its times in a zone. The first line is the
// headline. A line with a head, which is a label for the left column, becomes an aligned row. A line with a command is indented,
// and has the command below it. Any other line is a note.
func showScreen(out io.Writer, a advisor, lines []model.Line, zone string) {
	s := screenOf(out)
	a.showText(out, prose.InZone(lines[0].Text, zone))

	headWidth := 0
	for _, line := range lines[1:] {
		headWidth = max(headWidth, len([]rune(s.plain(line.Head))))
	}
	headWidth = min(headWidth, maxHeadColumns)

	for _, line := range lines[1:] {
		text := s.oneLine(prose.InZone(line.Text, zone))
		switch {
		case line.Small:
			printLine(out, s.styled(faint, wrap(prose.Sentence(text), s.columns, 0)))
		case line.Do != "":
			printLine(out, wrap(rowIndent+text, s.columns, len(rowIndent)))
			printLine(out, rowIndent+rowIndent+a.toPaste(s, string(line.Do)))
		case line.Head == "":
			show(out, text)
		default:
			printLine(out, s.screenRow(line, text, headWidth))
		}
	}
}

// screenRow lays out one row of a summary, as `status` shows it. The row has a sign such as ✓, the line's label (head) padded to
// headWidth, and text, which wraps below itself.
func (s screen) screenRow(line model.Line, text string, headWidth int) string {
	rowMark, hasMark := marksOfIcons[line.Icon]
	if !hasMark {
		rowMark = markIdle
	}

	head := s.plain(line.Head)
	head += strings.Repeat(" ", max(0, headWidth-len([]rune(head)))+columnGap)

	// The text is wrapped behind a placeholder as wide as the mark and the head, because wrapping could break at the head's blanks.
	placeholder := strings.Repeat("x", len(rowIndent)+len([]rune(head))-1) + " "
	indent := len(rowIndent) + headWidth + columnGap
	wrapped := strings.TrimPrefix(wrap(placeholder+text, s.columns, indent), placeholder)
	return s.mark(rowMark) + " " + head + wrapped
}

// maxHeadColumns limits the width of the heads' column. A longer head moves only the text of its own row.
const maxHeadColumns = 28
