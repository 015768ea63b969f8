package main

import (
	"io"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

var marksOfIcons = map[string]mark{model.IconGood: markGood, model.IconWarn: markWarning, model.IconBad: markBad}

// showScreen lays out a headline, its rows and its notes on a terminal, with their times in a zone.
func showScreen(out io.Writer, a advisor, lines []model.Line, zone string) {
	s := screenOf(out)
	a.showText(out, prose.InZone(lines[0].Text, zone))
	width := 0
	for _, l := range lines[1:] {
		width = max(width, len([]rune(s.plain(l.Head))))
	}

	width = min(width, maxHeadColumns)
	for _, l := range lines[1:] {
		text := s.oneLine(prose.InZone(l.Text, zone))
		switch {
		case l.Small:
			line(out, s.styled(faint, wrap(prose.Sentence(text), s.columns, 0)))
		case l.Head == "":
			show(out, text)
		default:
			sign, known := marksOfIcons[l.Icon]
			if !known {
				sign = markIdle
			}
			head := s.plain(l.Head)
			head += strings.Repeat(" ", max(0, width-len([]rune(head)))+columnGap)
			indent := len(rowIndent) + width + columnGap
			// The blanks are put in after the wrapping, which would join them.
			space := strings.Repeat("x", len(rowIndent)+len([]rune(head))-1)
			line(out, s.mark(sign)+" "+head+strings.TrimPrefix(wrap(space+" "+text, s.columns, indent), space+" "))
		}
	}
}

// maxHeadColumns is the widest name after which all rows are aligned.
const maxHeadColumns = 28
