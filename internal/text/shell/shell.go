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

	// The word alternates between parts in single quotes and parts that printf produces. An empty body still gets its quotes.
	var b strings.Builder
	rest := body
	for {
		var literal, fragile string
		literal, rest = cutWhile(rest, needsNoEscape)
		fragile, rest = cutWhile(rest, needsEscape)

		b.WriteString("'" + strings.ReplaceAll(literal, "'", `'\''`) + "'")
		if fragile != "" {
			b.WriteString(`"$(printf '` + octal(fragile) + `')"`)
		}
		if rest == "" {
			break
		}
	}

	trailingNewlines := len(text) - len(body)
	return b.String() + strings.Repeat(`$'\n'`, trailingNewlines)
}

// cutWhile divides text before the first character for which test is false. test gets the text and the character's offset.
func cutWhile(text string, test func(text string, i int) bool) (first, rest string) {
	for i := range text {
		if !test(text, i) {
			return text[:i], text[i:]
		}
	}
	return text, ""
}

// needsEscape reports whether the character at offset i of a shell word must be written as an octal escape. That is so if it might not
// survive being shown in a message and pasted into a shell.
func needsEscape(text string, i int) bool {
	r, _ := utf8.DecodeRuneInString(text[i:])
	// Messages join several spaces into one, so each space before another space is escaped.
	isBeforeSpace := strings.HasPrefix(text[i:], "  ")
	// A command substitution drops a newline at its end, so the character after a newline is escaped with it.
	isAfterNewline := strings.HasSuffix(text[:i], "\n")
	return isFragile(r) || isBeforeSpace || isAfterNewline
}

func needsNoEscape(text string, i int) bool { return !needsEscape(text, i) }

// isFragile reports whether a message or a clipboard might change a character.
func isFragile(r rune) bool {
	if r == '`' || r == utf8.RuneError { // A back-tick would end the code in a message, and RuneError stands for an invalid byte.
		return true
	}

	isHidden := !unicode.IsPrint(r) || prose.Visible(string(r)) != string(r)
	return isHidden || unicode.IsMark(r)
}

// octal returns each byte of text as an octal escape for printf.
func octal(text string) string {
	var b strings.Builder
	for _, c := range []byte(text) {
		fmt.Fprintf(&b, `\%03o`, c)
	}
	return b.String()
}

// Join quotes each word, and puts spaces between the words.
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

// NoLabel keeps a shell word from being masked as a secret. Messages hide what follows a label such as "passwd=", and would hide the
// package version in passwd=1:4.13. So NoLabel puts empty quotes after the label's first letter. Shells and alsbot's parser drop them.
func NoLabel(word string) string {
	for {
		match := label.FindStringIndex(word)
		if match == nil {
			return word
		}

		_, size := utf8.DecodeRuneInString(word[match[0]:])
		afterFirstChar := match[0] + size
		word = word[:afterFirstChar] + "''" + word[afterFirstChar:]
	}
}
