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

// groupRead renders a command that changes nothing, such as `status` or a dry run, on a group of clusters. Each cluster gets a row, the
// worst first. Until the run ends, it shows the answers that have arrived.
func groupRead(card *card, r runs.Run) Message {
	fallback := fallbackText(r)
	icon, stateLabel := runLabel(r)
	summary := groupresult.Summary(r)
	rows := groupresult.Rows(r)

	switch {
	case !r.State.Final() && groupresult.Answered(r) == 0:
		summary = "Checking " + prose.Count(len(r.Members), "cluster") + "…"
		rows = nil
	case r.State.Final() && r.Verdict == nil:
		// The run ended without a result of its own, so its state, such as "Cancelled", comes first.
		summary = stateLabel + ". " + summary
	}

	// If all clusters are fine and show lines of details, the summary would only say that they answered. The worst row is the first.
	showsFineScreens := len(rows) > 0 && rows[0].State == groupresult.Fine && len(rows[0].Lines()) > 0
	if !r.State.Final() || !showsFineScreens {
		first, rest := phrase.FirstSentence(summary)
		card.line(card.text(icon+" "), card.boldText(first), card.text(rest))
	}

	openCount := openRows(rows)
	addRows(card, r, rows[:openCount])
	addPatchTable(card, r)
	if folded := rows[openCount:]; len(folded) > 0 {
		card.folded(foldedTitle(folded), func() { addRows(card, r, folded) })
	}

	card.line(card.text(prose.Sentence(r.Trouble)))
	addNext(card, r, r.Next)
	addSharedNote(card, r)

	askedLine := []span{card.code(phrase.Shorten(r.Brief(), maxCommand)), card.text("  ")}
	askedLine = append(askedLine, principal(card, r.By)...)
	askedLine = append(askedLine, card.text(" asked "), date(r.Asked))
	card.line(askedLine...)

	card.context(elapsed(r), "run "+r.ID)
	addGroupReadButtons(card, r)
	return card.finish(fallback)
}

// openRows returns how many clusters the answer of a group shows directly, outside its collapsed section. rows has one entry for each
// cluster, the worst first. A short answer shows all rows. A long answer shows only rows that aren't fine, and at most maxOpenRows.
func openRows(rows []groupresult.Row) int {
	if len(rows) <= maxOpenRows {
		return len(rows)
	}

	for i, row := range rows[:maxOpenRows] {
		if row.State == groupresult.Fine {
			return i
		}
	}

	return maxOpenRows
}

// foldedTitle returns the title of the collapsed section that holds the remaining clusters of a group's answer. It counts the clusters that
// aren't fine, so that the section hides no problem. rows must be sorted with the worst first.
func foldedTitle(rows []groupresult.Row) string {
	fineCount := 0
	for _, row := range rows {
		if row.State == groupresult.Fine {
			fineCount++
		}
	}

	if fineCount == len(rows) {
		return "✅ " + prose.CountAs(fineCount, "cluster is fine", "clusters are fine")
	}

	title := rowIcons[rows[0].State] + " " +
		prose.CountAs(len(rows)-fineCount, "more needs attention or has no answer", "more need attention or have no answer")
	if fineCount > 0 {
		title += ", and " + prose.CountAs(fineCount, "is fine", "are fine")
	}

	return title
}

// addRows adds the answers of a group's clusters to a command such as `status`. Each cluster gets a headline, followed by its lines of
// details if it has any. The clusters that don't fit are counted.
func addRows(card *card, r runs.Run, rows []groupresult.Row) {
	var lines [][]span
	for i, row := range rows {
		if card.remaining < endLength {
			lines = append(lines, []span{card.text(fmt.Sprintf(moreRows, len(rows)-i, r.ID))})
			break
		}

		lines = append(lines, []span{card.text(rowIcons[row.State] + " "), card.bold(row.Cluster), card.text(" " + row.Headline())})
		if len(row.Lines()) > 0 { // A cluster with details ends a paragraph.
			card.within(maxReport/2, func() { lines = append(lines, screenLines(card, row.Lines())...) })
			card.lines(lines...)
			lines = nil
		}
	}

	card.lines(lines...)
}

// addPatchTable adds the table that compares the patches of a group's clusters, if the run has one. The rows after the first
// maxOpenPatches go into a collapsed section. Patches that all clusters have are only counted.
func addPatchTable(card *card, r runs.Run) {
	patches := groupresult.PatchesOf(r)
	table := patches.Table(patchColumns)
	const headRows = 1
	shown := table[:min(len(table), headRows+maxOpenPatches)]
	switch {
	case len(shown) <= headRows: // There are no patches to show.
	case !patches.HasColumns(patchColumns): // Too many clusters share one wide column, which a phone would cut off. Use a list.
		var lines [][]span
		for _, row := range shown[headRows:] {
			lines = append(lines, []span{card.bold(row[0]), card.text(" " + row[1])})
		}
		card.lines(lines...)
	default:
		if !card.table(shown) {
			card.pre(prose.Table(shown), maxReport/2)
		}
	}

	if more := table[len(shown):]; len(more) > 0 {
		card.folded(prose.Count(len(more), "more patch"), func() {
			card.pre(prose.Table(slices.Concat(table[:headRows], more)), maxReport/2)
		})
	}

	if patches.Everywhere > 0 {
		card.line(card.text("Installed everywhere: " + prose.Count(patches.Everywhere, "patch") + "."))
	}
}

// addGroupReadButtons adds the buttons below the answers of a group's clusters: Cancel, or else the buttons of an ended run. Each answer
// is only a summary, so a successful run has the button Output too.
func addGroupReadButtons(card *card, r runs.Run) {
	switch {
	case !r.State.Final():
		addCancelButton(card, r)
	case r.State == runs.Succeeded:
		buttons := suggestedButtons(card, r)
		buttons = buttons[:min(len(buttons), maxEndButtons-1)]
		buttons = append(buttons, button(action.Output, r.ID+" ", buttonOutput, false))
		card.add(slack.NewActionBlock("offers-"+r.ID, buttons...))
	default:
		addEndButtons(card, r)
	}
}

// WithNote returns m with a line of small print at its end.
func (m Message) WithNote(text string) Message {
	m.Blocks = append(slices.Clip(m.Blocks), slack.NewContextBlock("", plainText(text, maxContext)))
	return m
}
