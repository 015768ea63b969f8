package view

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/bot/phrase"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
)

// addHeadline adds the first line of a run's message: the result if there is one, and otherwise the state and the command.
// The mentions are for a run that didn't succeed.
func addHeadline(card *card, r runs.Run, mentions ...span) {
	v := runview.Of(r)
	icon, words := v.Icon, v.Label
	if v.Headline != "" {
		first, rest := phrase.FirstSentence(v.Headline)
		if r.State == runs.Succeeded {
			card.line(card.text(icon+" "), card.boldText(first), card.text(rest))
			return
		}
		first, rest = phrase.SplitLongSentence(first, rest)
		rest = cmp.Or(v.Since, rest)
		card.line(slices.Concat([]span{card.text(icon + " ")}, mentions, []span{card.boldText(first)})...)
		card.line(card.text(strings.TrimSpace(rest)))
		return
	}

	if len(mentions) > 0 {
		card.line(mentions...)
	}

	if startsLater(r) {
		command := card.code(phrase.Shorten(r.BriefWithoutTime(), maxLine))
		card.line(card.text(icon+" "), card.bold(words), card.text("  "), command, card.text(", "), date(r.At))
		return
	}

	text := r.Text
	if r.Request.Reason != "" { // The reason has a line of its own.
		text = r.Brief()
	}

	command := card.code(phrase.Shorten(text, maxLine))
	if strings.EqualFold(words, string(r.State)) {
		card.line(card.text(icon+" "), command, card.text("  "), card.text(string(r.State)))
		return
	}

	card.line(card.text(icon+" "), card.bold(words), card.text("  "), command)
}

// runLabel returns the icon and the words for a run as it is now.
func runLabel(r runs.Run) (icon, words string) {
	v := runview.Of(r)
	return v.Icon, v.Label
}

// fallbackText returns a run's message as one line: "ICON State: COMMAND, run ID. SUMMARY". Programs parse this line, so it has
// the state's name and not its label.
func fallbackText(r runs.Run) string {
	v := runview.Of(r)
	s := fallbackPrefix(v.Icon, r)
	for _, text := range []string{cmp.Or(v.Outcome, v.Summary.Recorded, v.Trouble.Recorded), v.Later.Recorded} {
		if text != "" {
			s = strings.TrimSuffix(s, ".") + ". " + text
		}
	}
	return s
}

// fallbackPrefix returns the beginning of the fallback text of any message about a run.
func fallbackPrefix(icon string, r runs.Run) string {
	return icon + " " + runview.Line(r, phrase.Shorten(r.Text, maxLine))
}
