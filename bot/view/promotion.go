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

// foldsExtent reports whether a request for packages moves the sentences about its size into the folded plan. On a phone, that frees
// the space for the line about other clusters.
func foldsExtent(card *card, plan model.Plan) bool {
	return card.promotion.Elsewhere != "" && plan.Brief.Extent != ""
}

// extentLines describes how much a plan changes, for an approval request. The first line is a summary, and the others list the changes.
//
// If the request also says on which other clusters its packages are installed, space on a phone is short (foldsExtent). The summary then
// keeps only the duration of the last run. A list with CVEs stays too, unless warnings need its space. Any other list shrinks to the
// names of the packages. The collapsed plan contains all versions.
func extentLines(card *card, plan model.Plan) []string {
	fullLines := strings.Split(impact.Extent(plan), "\n")
	if !foldsExtent(card, plan) {
		return fullLines
	}
	if plan.Updates.NamesCVEs() && len(plan.Warnings()) == 0 {
		return append([]string{plan.LastDurationNote()}, fullLines[1:]...)
	}

	firstLine := plan.LastDurationNote()
	if plan.Updates.NamesCVEs() {
		firstLine = strings.TrimSpace("The changelogs name " + plan.Updates.Together().Listed(0) + ". " + firstLine)
	}

	var names []string
	for _, software := range ops.SoftwareOf(plan) {
		names = append(names, software.Name)
	}
	names = slices.Compact(names)

	lines := []string{firstLine}
	if prose.AreCounted(names) { // The headline gives only the number of the packages.
		lines = append(lines, "• "+prose.UpToThree(names))
	}

	return lines
}

// addFoldedExtent adds the summary of how much a plan changes to the collapsed section with the plan. It does so only if the top of the
// approval request had no space for that summary.
func addFoldedExtent(card *card, plan model.Plan) {
	if foldsExtent(card, plan) {
		sentences, _, _ := strings.Cut(impact.Extent(plan), "\n")
		card.within(elsewhereLength, func() { card.line(card.text(sentences)) })
	}
}

// sameButton returns the button that repeats a successful run on another cluster, such as a patch that passed on staging. It returns nil
// if there is no cluster for that. If the cluster is known, the button makes the request. Otherwise it opens a form.
func sameButton(card *card, r runs.Run) []slack.BlockElement {
	command := card.promotion.Command
	if command == "" {
		return nil
	}

	nextCluster := grammar.NamedCluster(command)
	fitsIntoButton := len(r.ID+command) <= maxStepValue
	if nextCluster != "" && fitsIntoButton {
		caption := fmt.Sprintf(buttonOnward, nextCluster)
		b := answerButton(card, action.StepPrefix+"onward", reply.Filled{Command: command, Label: caption})
		b.Value = r.ID + " " + command // Like every button of a run, this button names the run.
		b.Style = slack.StylePrimary
		return []slack.BlockElement{b}
	}

	b := button(action.FormPrefix+"-same", action.NoRun+" "+command, buttonSame, true)
	b.AccessibilityLabel = "Do the same as run " + r.ID + " on another cluster"
	return []slack.BlockElement{b}
}
