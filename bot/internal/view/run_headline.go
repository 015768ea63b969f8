package view

import (
	"fmt"
	"strings"

	"alsbot/bot/internal/phrase"
	"alsbot/runs"
)

// addHeadline adds the first line of a run's message: the result if there is one, and otherwise the state and the command.
func addHeadline(card *card, r runs.Run) {
	icon, words := runLabel(r)
	if result := resultText(r); result != "" {
		first, rest := phrase.FirstSentence(result)
		if r.State == runs.Succeeded {
			card.line(card.text(icon+" "), card.boldText(first), card.text(rest))
			return
		}
		first, rest = phrase.SplitLongSentence(first, rest)
		card.line(card.text(icon+" "), card.boldText(first))
		card.line(card.text(strings.TrimSpace(rest)))
		return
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

// resultText returns a run's result if it can be the headline without the state before it, and "" otherwise.
func resultText(r runs.Run) string {
	_, words := stateLabel(r.State)
	switch {
	case !r.Request.Dry && strings.HasPrefix(verdictSummary(r), words): // The summary itself begins with the state.
		return summaryText(r)
	case r.Request.Dry, r.State != runs.Succeeded && r.State != runs.Failed:
		return ""
	case verdictSummary(r) != "":
		return summaryText(r)
	}
	return sentenceAbout(r, r.Trouble)
}

// summaryText returns the summary of a run's verdict as a sentence. A summary of what a change has missed isn't capitalized,
// because it may begin with the name of a role or a patch.
func summaryText(r runs.Run) string {
	if summary := r.Verdict.Summary; len(r.Verdict.Found.Misses) > 0 && strings.HasSuffix(summary, ".") {
		return summary
	}
	return sentenceAbout(r, r.Verdict.Summary)
}

// sentenceAbout is like Sentence, but a text that begins with the name of one of the run's hosts keeps that name's spelling.
func sentenceAbout(r runs.Run, text string) string {
	names := r.Cluster.NodeNames()
	if r.Plan != nil {
		names = append(names, r.Plan.Unreached...) // A roll may need a host of another cluster.
	}
	return phrase.SentenceKeeping(names, text)
}

// runLabel returns the icon and the words for a run as it is now.
func runLabel(r runs.Run) (icon, words string) {
	switch {
	case r.Verifying():
		return verifyingLabel()
	case r.Mistyped():
		return concernIcon, notStarted
	case r.State == runs.Awaiting && r.Stalled(): // The run is approved, and waits for Slack or for a node.
		return approvalLabel(runs.ApprovalChecking)
	case r.Request.Dry && r.State == runs.Succeeded:
		return dryRunLabel()
	case r.MayHaveRun: // The store was restored, so the record of a start may be lost and "nothing ran" may be untrue.
		icon, words = stateLabel(r.State)
		return icon, strings.TrimSuffix(words, nothingRan)
	// A success gets a warning if its verdict, or a check after its end, has found something that needs attention.
	case r.State == runs.Succeeded && (r.Verdict != nil && r.Verdict.Concern || r.LookedAgain != nil):
		_, words = stateLabel(r.State)
		return concernIcon, words
	}
	return stateLabel(r.State)
}

func verdictSummary(r runs.Run) string {
	if r.Verdict == nil {
		return ""
	}
	return r.Verdict.Summary
}

// fallbackText returns a run's message as one line: "ICON State: COMMAND, run ID. SUMMARY". Programs parse this line, so it has
// the state's name and not its label.
func fallbackText(r runs.Run) string {
	icon, _ := runLabel(r)
	s := fallbackPrefix(icon, r)
	if r.Verdict != nil && r.Verdict.Summary != "" {
		s += ". " + r.Verdict.Summary
	} else if r.Trouble != "" {
		s += ". " + r.Trouble
	}
	if r.LookedAgain != nil {
		s = strings.TrimSuffix(s, ".") + ". " + r.LookedAgain.Text
	}
	return s
}

// fallbackPrefix returns the beginning of the fallback text of any message about a run.
func fallbackPrefix(icon string, r runs.Run) string {
	return fmt.Sprintf("%s %s: %s, run %s", icon, stateName(r.State), phrase.Shorten(r.Text, maxLine), r.ID)
}
