package view

import (
	"slices"

	"alsbot/als"
	"alsbot/runs"
)

// shortReport renders an answer of a few lines: what is wrong, its buttons, and then the rest. The details
// can be unfolded, or are in the thread.
func shortReport(card *card, r runs.Run) Message {
	v := r.Verdict
	icon, _ := runLabel(r)
	draw := func(lines []als.Line) {
		var all [][]span
		for i, l := range lines {
			line := []span{card.text(l.Text)}
			switch {
			case icon != "" && i == 0:
				line, icon = []span{card.text(icon + " "), card.boldText(l.Text)}, ""
			case !l.At.IsZero():
				line = []span{card.text(l.Text + ", "), date(l.At)}
			}
			all = append(all, line)
		}
		card.lines(all...)
	}
	well := slices.IndexFunc(v.Lines, func(l als.Line) bool { return !l.Wrong })
	if well < 0 {
		well = len(v.Lines)
	}
	draw(v.Lines[:well])
	addEndButtons(card, r)
	draw(v.Lines[well:])
	for _, ch := range v.Charts {
		card.chart(ch)
	}
	if v.Whole {
		card.folded(wordDetails, func() { card.pre(v.Report, maxReport) })
	} else {
		card.line(card.text(detailsInThread))
	}
	addSharedNote(card, r)
	addRequester(card, r, nil)
	card.context(smallPrint(r)...)
	return card.finish(fallbackText(r))
}
