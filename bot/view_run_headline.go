package bot

import (
	"strings"

	"alsbot/runs"
)

// headline says first what people want to know: what a run has found or done, else what
// became of it.
func headline(card *card, r runs.Run) {
	icon, words := runWords(r)
	if result := resultOf(r); result != "" {
		first, rest := firstSentence(result)
		if r.State == runs.Succeeded {
			card.line(card.say(icon+" "), card.sayBold(first), card.say(rest))
			return
		}
		first, rest = shortFirst(first, rest)
		card.line(card.say(icon+" "), card.sayBold(first))
		card.line(card.say(strings.TrimSpace(rest)))
		return
	}
	if aheadOfItsStart(r) {
		command := card.code(shorten(r.BriefWithoutTime(), maxLine))
		card.line(card.say(icon+" "), card.bold(words), card.say("  "), command, card.say(", "), date(r.At))
		return
	}
	command := card.code(shorten(r.Text, maxLine))
	if strings.EqualFold(words, string(r.State)) {
		card.line(card.say(icon+" "), command, card.say("  "), card.say(string(r.State)))
		return
	}
	card.line(card.say(icon+" "), card.bold(words), card.say("  "), command)
}

// resultOf returns the result of a run that has one and needs no other word before it.
func resultOf(r runs.Run) string {
	_, words := stateWords(r.State)
	switch {
	case !r.Request.Dry && strings.HasPrefix(verdictSummary(r), words): // it says so itself
		return summaryOf(r)
	case r.Request.Dry, r.State != runs.Succeeded && r.State != runs.Failed:
		return ""
	case verdictSummary(r) != "":
		return summaryOf(r)
	}
	return sentence(r.Trouble)
}

// summaryOf returns the summary of a run's verdict. One about what a change has missed may begin with the name of a role
// or a patch, which stays as it is written.
func summaryOf(r runs.Run) string {
	if summary := r.Verdict.Summary; len(r.Verdict.Found.Misses) > 0 && strings.HasSuffix(summary, ".") {
		return summary
	}
	return sentence(r.Verdict.Summary)
}

// firstSentence splits a text behind its first sentence. A command in back-ticks stays whole.
func firstSentence(s string) (first, rest string) {
	i := strings.Index(s, ". ")
	if i < 0 || strings.Count(s[:i], "`")%2 == 1 {
		return s, ""
	}
	return s[:i+1], s[i+1:]
}

// firstLineWords is how many words a person who was just woken takes in at once.
const firstLineWords = 20

// shortFirst ends a first sentence that is too long at its colon, and moves what follows to the rest.
func shortFirst(first, rest string) (string, string) {
	head, tail, has := strings.Cut(first, ": ")
	if !has || len(strings.Fields(first)) <= firstLineWords || strings.Count(head, "`")%2 == 1 || strings.Contains(head, "“") {
		return first, rest
	}
	return head + ":", tail + rest
}
