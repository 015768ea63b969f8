package view

import (
	"slices"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/bot/internal/action"
	"alsbot/jobs/reply"
	"alsbot/runs"
)

const buttonSame = "Do the same on…"

// elsewhereRoom is the size of the line that says where a request's patches are already installed, in code points.
const elsewhereRoom = 300

// WithPromotion returns a renderer for the messages of one run, which adds what they say about other clusters.
func (rd Renderer) WithPromotion(p reply.Promotion) Renderer {
	rd.promotion = p
	return rd
}

// addElsewhere says where a request's patches or packages are already installed.
func addElsewhere(card *card) {
	if text := card.promotion.Elsewhere; text != "" {
		card.within(elsewhereRoom, func() { card.line(card.text(text)) })
	}
}

// changeLines returns the lines of a request that list versions. A phone has no room for both those and the line about other
// clusters, so one line of names then takes their place. The plan has all versions.
func changeLines(card *card, plan als.Plan, lines []string) []string {
	if card.promotion.Elsewhere == "" || len(lines) < 2 {
		return lines
	}
	var names []string
	for _, one := range als.SoftwareOf(plan) {
		names = append(names, one.Name)
	}
	return []string{"• " + als.UpToThree(slices.Compact(names))}
}

// sameButton returns the button that opens the form for doing the same on another cluster, if the run has one.
func sameButton(card *card, r runs.Run) []slack.BlockElement {
	if card.promotion.Command == "" {
		return nil
	}
	b := button(action.FormPrefix+"-same", action.NoRun+" "+card.promotion.Command, buttonSame, true)
	b.AccessibilityLabel = "Do the same as run " + r.ID + " on another cluster"
	return []slack.BlockElement{b}
}
