// Package shell quotes the words of every command that alsbot offers for pasting into a shell. The commands that alsbot sends by
// itself go through executor.Quote.
package shell

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"alsbot/internal/text/prose"
)

// plain matches a word that no shell changes. A tilde after a letter or a digit, as in Debian's versions, is an ordinary character.
var plain = regexp.MustCompile(`^(?:(?:\w~*|[@%+:,./-])=*)+$`)

// Quote returns a text as one word for sh. The word is one line of visible characters without back-ticks, so a message can show it
// as code. Whatever looks like a secret in it will still be masked. Only a newline at the very end needs bash.
func Quote(text string) string {
	if plain.MatchString(text) {
		return text
	}

	body := strings.TrimRight(text, "\n") // A command substitution would drop these newlines.
	var b strings.Builder
	for rest := body; rest != "" || b.Len() == 0; {
		var literal, escaped string
		literal, rest = cutWhile(rest, false)
		escaped, rest = cutWhile(rest, true)
		b.WriteString("'" + strings.ReplaceAll(literal, "'", `'\''`) + "'")
		if escaped != "" {
			b.WriteString(`"$(printf '` + octal(escaped) + `')"`)
		}
	}

	return b.String() + strings.Repeat(`$'\n'`, len(text)-len(body))
}

// cutWhile cuts off the first characters that all need an escape, or that all need none. Messages join blanks, so each blank before
// another one is escaped. So is the character after a newline, which keeps the newline from ending a command substitution.
func cutWhile(text string, escaped bool) (first, rest string) {
	for i, r := range text {
		needsEscape := isFragile(r) || strings.HasPrefix(text[i:], "  ") || strings.HasSuffix(text[:i], "\n")
		if needsEscape != escaped {
			return text[:i], text[i:]
		}
	}
	return text, ""
}

// isFragile reports whether a message or a clipboard might change a character.
func isFragile(r rune) bool {
	return r == '`' || r == utf8.RuneError || !unicode.IsPrint(r) || unicode.IsMark(r) || prose.Visible(string(r)) != string(r)
}

func octal(text string) string {
	var b strings.Builder
	for _, c := range []byte(text) {
		fmt.Fprintf(&b, `\%03o`, c)
	}
	return b.String()
}

// Join quotes each of some words, and puts blanks between them.
func Join(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = Quote(word)
	}
	return strings.Join(quoted, " ")
}

// Names is Join with NoLabel, for names of files, units and packages. Do not use it for free text, which may contain a secret.
func Names(names ...string) string { return NoLabel(Join(names...)) }

// label matches what package mask takes for the beginning of a secret.
var label = regexp.MustCompile(`(?i)(pass(word|wd|phrase)?|pwd|secret|token|key)[\\"' ]*[=:]|--(pas|tok|secret)|bearer |password '`)

// NoLabel puts empty quotes into a name that reads like the label of a secret. Otherwise a message would mask the version in
// passwd=1:4.13. Shells and alsbot's parser both drop the quotes.
func NoLabel(word string) string {
	for at := label.FindStringIndex(word); at != nil; at = label.FindStringIndex(word) {
		_, size := utf8.DecodeRuneInString(word[at[0]:])
		word = word[:at[0]+size] + "''" + word[at[0]+size:]
	}
	return word
}
