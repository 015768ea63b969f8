// Package phrase shapes plain text for messages: it splits sentences, and cuts text to a length. It knows nothing of Slack's blocks.
package phrase

import (
	"strings"
)

// FirstSentence splits a text after its first sentence. rest begins with the blank between the sentences. If that split would fall
// into a command in back-ticks, the text stays whole.
func FirstSentence(s string) (first, rest string) {
	period := strings.Index(s, ". ")
	if period < 0 || endsInCode(s[:period]) {
		return s, ""
	}
	return s[:period+1], s[period+1:]
}

// endsInCode reports whether a text ends between an opening back-tick and its closing back-tick.
func endsInCode(s string) bool { return strings.Count(s, "`")%2 == 1 }

// firstLineWords is the longest first line, in words, that a person can take in at a glance.
const firstLineWords = 20

// SplitLongSentence shortens a headline. It takes a text's first sentence and its rest, as FirstSentence returns them. If that sentence is
// too long and has a colon, it ends at the colon, and its remainder moves to the start of rest.
func SplitLongSentence(first, rest string) (string, string) {
	head, tail, hasColon := strings.Cut(first, ": ")
	isLong := len(strings.Fields(first)) > firstLineWords
	if !hasColon || !isLong {
		return first, rest
	}

	// The colon may belong to a command or to a quotation.
	if endsInCode(head) || strings.Contains(head, "“") {
		return first, rest
	}

	return head + ":", tail + rest
}
