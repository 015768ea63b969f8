package view

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/runs"
)

// shortReport renders a verdict that consists of a few lines: first the problems, then the buttons, then the rest. The details
// are folded, or in the thread.
func shortReport(card *card, r runs.Run) Message {
	v := r.Verdict
	icon, _ := runLabel(r)
	if len(v.Lines) > 0 && v.Lines[0].Urgent {
		icon = urgentIcon
	}
	// Only the first line of the message gets the icon, so draw clears the icon after using it.
	draw := func(lines []model.Line) {
		var all [][]span
		for i, l := range lines {
			line := []span{card.text(l.Text)}
			switch {
			case icon != "" && i == 0:
				line = []span{card.text(icon + " "), card.boldText(l.Text)}
				icon = ""
			case !l.At.IsZero():
				line = []span{card.text(l.Text + ", "), date(l.At)}
			}
			all = append(all, line)
		}
		card.lines(all...)
	}
	firstGood := slices.IndexFunc(v.Lines, func(l model.Line) bool { return !l.Wrong })
	if firstGood < 0 {
		firstGood = len(v.Lines)
	}
	draw(v.Lines[:firstGood])
	addEndButtons(card, r)
	draw(v.Lines[firstGood:])
	for _, ch := range v.Charts {
		card.chart(ch)
	}
	reportHasAllOutput := v.Whole
	if reportHasAllOutput {
		card.folded(wordDetails, func() { card.pre(v.Report, maxReport) })
	} else {
		card.line(card.text(detailsInThread))
	}
	addSharedNote(card, r)
	addRequester(card, r, nil)
	card.context(smallPrint(r)...)
	return card.finish(fallbackText(r))
}
