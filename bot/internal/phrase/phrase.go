// Package phrase shapes plain text for messages: it makes sentences and plurals, and cuts text to a length. It knows nothing of
// Slack's blocks.
package phrase

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/dustin/go-humanize"

	"alsbot/bot/internal/action"
)

// Sentence gives a text a capital letter and a full stop. The name of a program stays in lower case.
func Sentence(s string) string {
	s = strings.TrimSpace(s)
	if s == "" {
		return ""
	}
	s = SentenceCase(s)
	if strings.ContainsAny(s[len(s)-1:], ".!?:") {
		return s
	}
	return s + "."
}

// SentenceKeeping is Sentence for a text that may begin with one of some names. A host's name keeps its spelling.
func SentenceKeeping(names []string, s string) string {
	s = strings.TrimSpace(s)
	first, _, _ := strings.Cut(s, " ")
	if name := strings.TrimRight(first, ",:"); slices.Contains(names, name) {
		return name + Sentence(s)[len(name):] // Names are ASCII, so the capital letter has the same length.
	}
	return Sentence(s)
}

// SentenceCase capitalizes the first letter of a text, unless the text begins with the name of a program.
func SentenceCase(s string) string {
	r, n := utf8.DecodeRuneInString(s)
	if n == 0 || action.StartsWithProgram(s) {
		return s
	}
	return string(unicode.ToUpper(r)) + s[n:]
}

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

// Size formats a number of bytes in IEC units.
func Size(n int64) string { return humanize.IBytes(uint64(max(n, 0))) }

// Plural returns n followed by the matching form of a noun.
func Plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
