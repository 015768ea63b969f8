package bot

import (
	"slices"

	"alsbot/als"
	"alsbot/runs"
)

// linesMessage renders an answer of a few lines: what is wrong, its buttons, and then the rest. The details
// can be unfolded, or are in the thread.
func linesMessage(card *card, r runs.Run) content {
	v := r.Verdict
	icon, _ := runWords(r)
	draw := func(lines []als.Line) {
		var all [][]part
		for i, l := range lines {
			line := []part{card.say(l.Text)}
			switch {
			case icon != "" && i == 0:
				line, icon = []part{card.say(icon + " "), card.sayBold(l.Text)}, ""
			case !l.At.IsZero():
				line = []part{card.say(l.Text + ", "), date(l.At)}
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
	offers(card, r)
	draw(v.Lines[well:])
	for _, ch := range v.Charts {
		card.chart(ch)
	}
	if v.Whole {
		card.folded(wordDetails, func() { card.pre(v.Report, maxReport) })
	} else {
		card.line(card.say(detailsInThread))
	}
	shared(card, r)
	requestedBy(card, r, nil)
	card.context(smallPrint(r)...)
	return card.message(fallback(r))
}
