// Package prose writes lists, numbers, sizes, durations and tables as people read them. It knows nothing about clusters.
package prose

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/dustin/go-humanize/english"
)

// MaxListed is how many words of a list are named.
const MaxListed = 12

// List joins words with commas. Of a long list, it names the first MaxListed words and counts the rest.
func List(words []string) string {
	if len(words) > MaxListed {
		return strings.Join(words[:MaxListed], ", ") + fmt.Sprintf(" and %d more", len(words)-MaxListed)
	}
	return strings.Join(words, ", ")
}

// JoinAll joins all words with commas, however many there are.
func JoinAll(words []string) string { return strings.Join(words, ", ") }

// Unique returns the words in their order, each once. It overwrites the slice that it gets.
func Unique(words []string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(words, func(w string) bool {
		isDuplicate := seen[w]
		seen[w] = true
		return isDuplicate
	})
}

// ListOrNone is like List, but returns "none" for an empty list.
func ListOrNone(words []string) string {
	if len(words) == 0 {
		return "none"
	}
	return List(words)
}

// TextOrNone returns the text, or "none" if it is empty.
func TextOrNone(s string) string {
	if s == "" {
		return "none"
	}
	return s
}

// Sentence turns a clause into a sentence, with a capital letter and a period, unless it ends in punctuation already. "" stays "".
func Sentence(clause string) string {
	s := Capitalized(strings.TrimSpace(clause))
	if s == "" || strings.ContainsAny(s[len(s)-1:], ".?!:") {
		return s
	}
	return s + "."
}

// CountIs writes a number with its noun and verb: "1 role is", "2 roles are".
func CountIs(n int, noun string) string { return Count(n, noun) + " " + IsOrAre(n) }

// IsOrAre returns the verb for a subject of n things.
func IsOrAre(n int) string {
	if n == 1 {
		return "is"
	}
	return "are"
}

// RunningClause says that n things are running: "both roles are running" for the noun "role".
func RunningClause(n int, noun string) string {
	switch n {
	case 1:
		return "the " + noun + " is running"
	case 2:
		return "both " + noun + "s are running"
	}
	return fmt.Sprintf("all %d %ss are running", n, noun)
}

// Uncapitalized returns a sentence with a small first letter, so that it can continue another sentence. Names of roles, patches and nodes
// are in lower case anyway.
func Uncapitalized(sentence string) string {
	first, n := utf8.DecodeRuneInString(sentence)
	return string(unicode.ToLower(first)) + sentence[n:]
}

// maxNamesShown is how many names a sentence lists before it counts the rest.
const maxNamesShown = 3

// UpToThree joins three names and counts the rest: "a, b, c and 2 others". A fourth name is shown if it is the last.
func UpToThree(names []string) string {
	if more := len(names) - maxNamesShown; more > 1 {
		return JoinAll(names[:maxNamesShown]) + " and " + Count(more, "other")
	}
	return JoinAll(names)
}

// Series joins up to four names as "a, b and c". Of a longer list, it names three and counts the rest: "a, b, c and 2 others".
func Series(names []string) string {
	last := len(names) - 1
	if last < 1 || last > maxNamesShown {
		return UpToThree(names)
	}
	return JoinAll(names[:last]) + " and " + names[last]
}

// Capitalized returns a text with a capital first letter, unless it begins with the name of a program.
func Capitalized(s string) string {
	programs := []string{"kato", "alsbot", "apt ", "dpkg ", "dpkg's ", "sudo "}
	beginsWith := func(program string) bool { return strings.HasPrefix(s, program) }
	if s == "" || slices.ContainsFunc(programs, beginsWith) {
		return s
	}

	first, n := utf8.DecodeRuneInString(s)
	return string(unicode.ToUpper(first)) + s[n:]
}

// OnOff returns "on" or "off".
func OnOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

// NameOrCount returns the names, as in "a, b and c", if they are few and short. Otherwise it counts them with noun, as in "5 hosts".
func NameOrCount(names []string, noun string) string {
	if AreCounted(names) {
		return Count(len(names), noun)
	}
	return english.WordSeries(names, "and")
}

// AreCounted reports whether names are too many or too long for a sentence, which then says "5 hosts" instead of listing them. A single
// name is always listed.
func AreCounted(names []string) bool {
	if len(names) > maxNamesShown {
		return true
	}

	const maxLength = 60
	return len(names) > 1 && len(english.WordSeries(names, "and")) > maxLength
}

// SentenceKeeping turns the clause s into a sentence, with a capital letter and a period. If the first word is one of names, such as the
// host web1, it keeps its spelling.
func SentenceKeeping(names []string, s string) string {
	s = strings.TrimSpace(s)
	firstWord, _, _ := strings.Cut(s, " ")
	if name := strings.TrimRight(firstWord, ",:"); slices.Contains(names, name) {
		return name + Sentence(s)[len(name):] // Names are ASCII, so the capital letter has the same length.
	}
	return Sentence(s)
}

// FirstNames joins the first names, at most limit of them, with separator, and counts the rest, as in "a, b and 3 more". total is the
// number of all things, which may exceed len(names).
func FirstNames(names []string, total, limit int, separator string) string {
	names = names[:min(len(names), limit)]
	text := strings.Join(names, separator)
	if more := total - len(names); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
