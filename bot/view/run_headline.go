package view

import (
	"cmp"
	"strings"

	"alsbot/bot/phrase"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
)

// addHeadline adds the first line of a run's message: the result if there is one, and otherwise the state and the command.
// mentions names the people to notify of a run that didn't succeed, and may be empty.
func addHeadline(card *card, r runs.Run, mentions ...span) {
	shown := runview.Of(r)
	if shown.Headline != "" {
		addResultHeadline(card, r, mentions)
		return
	}

	icon, stateLabel := shown.Icon, shown.Label
	if len(mentions) > 0 {
		card.line(mentions...)
	}

	if startsLater(r) {
		command := card.code(phrase.Shorten(r.BriefWithoutTime(), maxLine))
		card.line(card.text(icon+" "), card.bold(stateLabel), card.text("  "), command, card.text(", "), date(r.At))
		return
	}

	text := r.Text
	if r.Request.Reason != "" { // The reason has a line of its own.
		text = r.Brief()
	}

	command := card.code(phrase.Shorten(text, maxLine))
	// A label that only repeats the name of the state isn't stressed, and follows the command.
	if strings.EqualFold(stateLabel, string(r.State)) {
		card.line(card.text(icon+" "), command, card.text("  "), card.text(string(r.State)))
		return
	}

	card.line(card.text(icon+" "), card.bold(stateLabel), card.text("  "), command)
}

// addResultHeadline adds the headline of a run that has a result, with its first sentence in bold. If the run didn't succeed, the
// mentions come before that sentence, and the rest gets a line of its own.
func addResultHeadline(card *card, r runs.Run, mentions []span) {
	shown := runview.Of(r)
	first, rest := phrase.FirstSentence(shown.Headline)
	if r.State == runs.Succeeded {
		card.line(card.text(shown.Icon+" "), card.boldText(first), card.text(rest))
		return
	}

	first, rest = phrase.SplitLongSentence(first, rest)
	// Since is set once the hosts that the run left out of service are back. The rest of the headline is out of date then.
	rest = cmp.Or(shown.Since, rest)

	line := []span{card.text(shown.Icon + " ")}
	line = append(line, mentions...)
	line = append(line, card.boldText(first))
	card.line(line...)
	card.line(card.text(strings.TrimSpace(rest)))
}

// runLabel returns the icon and the label of a run's present state.
func runLabel(r runs.Run) (icon, stateLabel string) {
	shown := runview.Of(r)
	return shown.Icon, shown.Label
}

// fallbackText returns a run's message as one line, which Slack shows in notifications: "ICON State: COMMAND, run ID. SUMMARY". Programs
// parse this line, so it contains the state's name and not its label.
func fallbackText(r runs.Run) string {
	shown := runview.Of(r)
	// The outcome of an automatic undo replaces the run's own summary. Later is what a check after the run's end found.
	summary := cmp.Or(shown.Outcome, shown.Summary.Recorded, shown.Trouble.Recorded)

	line := fallbackPrefix(shown.Icon, r)
	for _, sentence := range []string{summary, shown.Later.Recorded} {
		if sentence != "" {
			line = strings.TrimSuffix(line, ".") + ". " + sentence
		}
	}

	return line
}

// fallbackPrefix returns the beginning of the fallback text of any message about a run.
func fallbackPrefix(icon string, r runs.Run) string {
	return icon + " " + runview.Line(r, phrase.Shorten(r.Text, maxLine))
}
