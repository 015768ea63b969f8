package view

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/planning/impact"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
)

const (
	buttonSame   = "Do the same on…"
	buttonOnward = "Install on @%s now"
)

// elsewhereLength is the size of the line that says where a request's patches are already installed, in code points.
const elsewhereLength = 300

// WithPromotion returns a renderer for the messages of one run, which adds what they say about other clusters.
func (rd Renderer) WithPromotion(p reply.Promotion) Renderer {
	rd.promotion = p
	return rd
}

// addElsewhere says where a request's patches or packages are already installed.
func addElsewhere(card *card) {
	if text := card.promotion.Elsewhere; text != "" {
		card.within(elsewhereLength, func() { card.line(card.text(text)) })
	}
}

// foldsExtent reports whether a request for packages has to make room on a phone for the line about other clusters.
func foldsExtent(card *card, plan model.Plan) bool {
	return card.promotion.Elsewhere != "" && plan.Brief.Extent != ""
}

// extentLines returns the words that follow a request's risk, and then the lines that list its changes. Where room is short, only
// the duration stays of those words. A list with CVEs stays too, unless warnings need its room. Any other list shrinks to
// the names of the packages. The plan has all versions.
func extentLines(card *card, plan model.Plan) []string {
	whole := strings.Split(impact.Extent(plan), "\n")
	if !foldsExtent(card, plan) {
		return whole
	}
	if plan.Updates.NamesCVEs() && len(plan.Warnings()) == 0 {
		return append([]string{plan.LastDurationNote()}, whole[1:]...)
	}

	var names []string
	for _, one := range ops.SoftwareOf(plan) {
		names = append(names, one.Name)
	}

	lines := []string{plan.LastDurationNote()}
	if plan.Updates.NamesCVEs() {
		lines[0] = strings.TrimSpace("The changelogs name " + plan.Updates.Together().Listed(0) + ". " + lines[0])
	}
	if names = slices.Compact(names); prose.AreCounted(names) { // The question has only their number.
		lines = append(lines, "• "+prose.UpToThree(names))
	}

	return lines
}

// addFoldedExtent adds to a folded plan the sentences about the size of its changes, if the request had no room for them.
func addFoldedExtent(card *card, plan model.Plan) {
	if foldsExtent(card, plan) {
		sentences, _, _ := strings.Cut(impact.Extent(plan), "\n")
		card.within(elsewhereLength, func() { card.line(card.text(sentences)) })
	}
}

// sameButton returns the button for doing the same on another cluster, if the run has one. If that cluster is known, the button makes
// the request. Otherwise it opens a form.
func sameButton(card *card, r runs.Run) []slack.BlockElement {
	if card.promotion.Command == "" {
		return nil
	}

	if command := card.promotion.Command; grammar.NamedCluster(command) != "" && len(r.ID+command) <= maxStepValue {
		words := fmt.Sprintf(buttonOnward, grammar.NamedCluster(command))
		b := answerButton(card, action.StepPrefix+"onward", reply.Filled{Command: command, Label: words})
		b.Value = r.ID + " " + command // Like each button of a run, it names that run.
		b.Style = slack.StylePrimary
		return []slack.BlockElement{b}
	}

	b := button(action.FormPrefix+"-same", action.NoRun+" "+card.promotion.Command, buttonSame, true)
	b.AccessibilityLabel = "Do the same as run " + r.ID + " on another cluster"
	return []slack.BlockElement{b}
}
