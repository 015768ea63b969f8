package node

import (
	"slices"
	"strings"
)

// This file finds the absolute paths in a script. It uses no regular expressions, because it reads every script at every call.

const (
	wordLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
	pathLetters = wordLetters + "./-"
)

// rewritePaths calls edit at each slash that begins a word, with the text before that slash and the text from it on.
// edit returns what to insert there, and how many bytes that insertion replaces.
func rewritePaths(text string, edit func(before, path string) (insert string, skip int)) string {
	var done []string
	copied := 0
	for at := 0; ; at++ {
		distance := strings.IndexByte(text[at:], '/')
		if distance < 0 {
			return strings.Join(append(done, text[copied:]), "")
		}
		at += distance
		if at < copied || !endsBeforeWord(text[:at]) {
			continue
		}
		if insert, skip := edit(text[:at], text[at:]); insert != "" {
			done = append(done, text[copied:at], insert)
			copied = at + skip
		}
	}
}

// endsBeforeWord reports whether a new word can follow a text. The executor may send quotes and line ends as octal escapes.
func endsBeforeWord(text string) bool {
	if text == "" || strings.IndexByte(pathLetters+"})", text[len(text)-1]) < 0 {
		return true
	}
	digits, isEscape := strings.CutPrefix(text[max(0, len(text)-len(`\0047`)):], `\0`)
	return isEscape && len(digits) == 3 && strings.Trim(digits, "01234567") == ""
}

func beginsWith(text string, beginnings []string) bool {
	return slices.ContainsFunc(beginnings, func(one string) bool { return strings.HasPrefix(text, one) })
}

// beginsWithWord is beginsWith for beginnings that no letter, digit or underscore may follow.
func beginsWithWord(text string, words []string) bool {
	return slices.ContainsFunc(words, func(word string) bool {
		rest, found := strings.CutPrefix(text, word)
		return found && (rest == "" || strings.IndexByte(wordLetters, rest[0]) < 0)
	})
}
