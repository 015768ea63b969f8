// Package phrase shapes plain text for messages: it splits sentences, and cuts text to a length. It knows nothing of Slack's blocks.
package phrase

import (
	"strings"
)

// FirstSentence splits a text behind its first sentence. A command in back-ticks stays whole.
func FirstSentence(s string) (first, rest string) {
	i := strings.Index(s, ". ")
	if i < 0 || strings.Count(s[:i], "`")%2 == 1 {
		return s, ""
	}
	return s[:i+1], s[i+1:]
}

// firstLineWords is the longest first line, in words, that a person can take in at a glance.
const firstLineWords = 20

// SplitLongSentence ends an overlong first sentence at its colon, and moves the remainder to the start of rest.
func SplitLongSentence(first, rest string) (string, string) {
	head, tail, has := strings.Cut(first, ": ")
	if !has || len(strings.Fields(first)) <= firstLineWords || strings.Count(head, "`")%2 == 1 || strings.Contains(head, "“") {
		return first, rest
	}
	return head + ":", tail + rest
}
