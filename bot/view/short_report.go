package view

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
)

// shortReport renders a verdict that consists of a few paragraphs, each with its button. The details are folded, or in the thread.
func shortReport(card *card, r runs.Run) Message {
	v := r.Verdict
	left := r.Offers()
	for _, paragraph := range runview.Paragraphs(v.Lines) {
		var lines [][]span
		for _, l := range paragraph {
			lines = append(lines, reportLine(card, l))
		}

		card.lines(lines...)
		if i := slices.Index(r.Offers(), string(paragraph[0].Do)); i >= 0 {
			b := offerButton(card, r, i, strings.TrimPrefix(paragraph[0].Head, "@"))
			if i == 0 {
				b.Style = slack.StylePrimary
			}
			card.add(slack.NewActionBlock("offers-"+r.ID+"-"+strconv.Itoa(i), b))
			left = nil
		}
	}

	if len(left) > 0 { // The lines of a report that an earlier alsbot has stored don't say where its buttons belong.
		addEndButtons(card, r)
	}

	for _, ch := range v.Charts {
		card.chart(ch)
	}

	smallPrint := runview.SmallPrint(v.Lines)
	if v.Whole {
		card.folded(wordDetails, func() { card.pre(v.Report, maxReport) })
	} else {
		smallPrint = slices.Insert(smallPrint, 0, detailsInThread)
	}

	if isPartial := r.Request.Cluster != "" || (r.Request.Group != "" && r.Request.Group != config.GroupAll); isPartial {
		smallPrint = append(smallPrint, r.Brief())
	}

	addSharedNote(card, r)
	card.context(append(smallPrint, "run "+r.ID)...)
	return card.finish(fallbackText(r))
}

func reportLine(card *card, l model.Line) (line []span) {
	if l.Icon != "" {
		line = append(line, card.text(l.Icon+" "))
	}
	return append(line, card.bold(l.Head), card.text(strings.TrimPrefix(l.Text, l.Head)))
}
