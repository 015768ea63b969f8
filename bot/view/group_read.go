package view

import (
	"fmt"
	"slices"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/phrase"
	"alsbot/internal/present/groupresult"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// These limits keep the answer of a group on the screen of a phone.
const (
	maxOpenRows    = 6    // how many clusters are shown without a press
	maxOpenPatches = 8    // how many rows the table of patches has
	patchColumns   = 3    // how many clusters get a column each in the table of patches
	endLength      = 1500 // is kept free for the advice and the small print
)

var rowIcons = map[groupresult.State]string{
	groupresult.Failed: "❌", groupresult.Unhealthy: concernIcon, groupresult.Pending: "⏳", groupresult.Fine: "✅",
}

// groupRead renders a read or a dry run on a group: a row for each cluster, the worst first. Until the run ends, it shows the
// answers that have arrived.
func groupRead(card *card, r runs.Run) Message {
	fallback := fallbackText(r)
	icon, words := runLabel(r)
	summary := groupresult.Summary(r)
	rows := groupresult.Rows(r)

	switch {
	case !r.State.Final() && groupresult.Answered(r) == 0:
		summary = "Checking " + prose.Count(len(r.Members), "cluster") + "…"
		rows = nil
	case r.State.Final() && r.Verdict == nil:
		summary = words + ". " + summary
	}

	first, rest := phrase.FirstSentence(summary)
	// Above the screens of clusters that are all fine, the summary would only say that they have answered.
	if !r.State.Final() || len(rows) == 0 || rows[0].State != groupresult.Fine || len(rows[0].Lines()) == 0 {
		card.line(card.text(icon+" "), card.boldText(first), card.text(rest))
	}

	open := openRows(rows)
	addRows(card, r, rows[:open])
	addPatchTable(card, r)
	if folded := rows[open:]; len(folded) > 0 {
		card.folded(foldedTitle(folded), func() { addRows(card, r, folded) })
	}

	card.line(card.text(prose.Sentence(r.Trouble)))
	addNext(card, r, r.Next)
	addSharedNote(card, r)
	card.line(slices.Concat([]span{card.code(phrase.Shorten(r.Brief(), maxCommand)), card.text("  ")}, principal(card, r.By),
		[]span{card.text(" asked "), date(r.Asked)})...)
	card.context(elapsed(r), "run "+r.ID)
	addGroupReadButtons(card, r)
	return card.finish(fallback)
}

// openRows returns how many rows aren't folded. A short answer shows all, and a long one only the first that aren't fine.
func openRows(rows []groupresult.Row) int {
	if len(rows) <= maxOpenRows {
		return len(rows)
	}
	if fine := slices.IndexFunc(rows, func(row groupresult.Row) bool { return row.State == groupresult.Fine }); fine >= 0 {
		return min(fine, maxOpenRows)
	}
	return maxOpenRows
}

// foldedTitle says what a fold hides, so that no problem passes for a good row.
func foldedTitle(rows []groupresult.Row) string {
	fine := 0
	for _, row := range rows {
		if row.State == groupresult.Fine {
			fine++
		}
	}

	if fine == len(rows) {
		return "✅ " + prose.CountAs(fine, "cluster is fine", "clusters are fine")
	}

	title := rowIcons[rows[0].State] + " " +
		prose.CountAs(len(rows)-fine, "more needs attention or has no answer", "more need attention or have no answer")
	if fine > 0 {
		title += ", and " + prose.CountAs(fine, "is fine", "are fine")
	}

	return title
}

// addRows adds a line for each row, as far as the message has room.
func addRows(card *card, r runs.Run, rows []groupresult.Row) {
	var lines [][]span
	for i, row := range rows {
		if card.remaining < endLength {
			lines = append(lines, []span{card.text(fmt.Sprintf(moreRows, len(rows)-i, r.ID))})
			break
		}
		lines = append(lines, []span{card.text(rowIcons[row.State] + " "), card.bold(row.Cluster), card.text(" " + row.Headline())})
		if len(row.Lines()) > 0 { // A cluster with its rows is a paragraph.
			card.within(maxReport/2, func() { lines = append(lines, screenLines(card, row.Lines())...) })
			card.lines(lines...)
			lines = nil
		}
	}

	card.lines(lines...)
}

// addPatchTable adds the table of patches and clusters, if the run has one. The patches that don't fit on the screen are folded.
func addPatchTable(card *card, r runs.Run) {
	patches := groupresult.PatchesOf(r)
	table := patches.Table(patchColumns)
	shown := table[:min(len(table), 1+maxOpenPatches)]
	switch {
	case len(shown) < 2:
	case !patches.HasColumns(patchColumns): // On a phone, the wide second column would be outside the screen.
		var lines [][]span
		for _, row := range shown[1:] {
			lines = append(lines, []span{card.bold(row[0]), card.text(" " + row[1])})
		}
		card.lines(lines...)
	case !card.table(shown):
		card.pre(prose.Table(shown), maxReport/2)
	}

	if more := table[len(shown):]; len(more) > 0 {
		card.folded(prose.Count(len(more), "more patch"), func() {
			card.pre(prose.Table(slices.Concat(table[:1], more)), maxReport/2)
		})
	}

	if patches.Everywhere > 0 {
		card.line(card.text("Installed everywhere: " + prose.Count(patches.Everywhere, "patch") + "."))
	}
}

// addGroupReadButtons adds Cancel, or else the buttons of an ended run. The rows are only summaries, so a success has Output too.
func addGroupReadButtons(card *card, r runs.Run) {
	switch {
	case !r.State.Final():
		card.noButtonsHint = toCancelType + r.ID + "`."
		card.add(slack.NewActionBlock("run-"+r.ID, cancelButton(r)))
	case r.State == runs.Succeeded:
		offered := suggestedButtons(card, r)
		offered = offered[:min(len(offered), maxEndButtons-1)]
		card.add(slack.NewActionBlock("offers-"+r.ID, append(offered, button(action.Output, r.ID+" ", buttonOutput, false))...))
	default:
		addEndButtons(card, r)
	}
}

// WithNote returns m with a line of small print at its end.
func (m Message) WithNote(text string) Message {
	m.Blocks = append(slices.Clip(m.Blocks), slack.NewContextBlock("", plainText(text, maxContext)))
	return m
}
