package hostbackup

import (
	"path"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file turns what people type into a pattern for the names of files, and a file's name back into what people can type.

// namePattern is the pattern of `backups find`, in the form of the arguments of find.pl.
type namePattern struct {
	scope string // scope is "name" or "path".
	perl  string // perl contains a pattern for each typed part, with blanks between them.
}

// readNamePattern reads the arguments of `backups find`. A name matches if it contains the typed parts in their order. Blanks and stars
// separate the parts.
func readNamePattern(args []string) (namePattern, error) {
	typed := strings.Join(args, " ")
	parts := strings.FieldsFunc(typed, func(r rune) bool { return r == '*' || unicode.IsSpace(r) })
	if strings.Trim(strings.Join(parts, ""), "/") == "" {
		next := model.Advise("Type a part of the file's name, such as invoice or .pdf.")
		return namePattern{}, model.Refuse(next, "%q would match every file", typed)
	}

	pattern := namePattern{scope: "name"}
	if strings.Contains(typed, "/") {
		pattern.scope = "path"
	}

	for i, part := range parts {
		parts[i] = looseSpellings(part)
	}
	pattern.perl = strings.Join(parts, " ")
	return pattern, nil
}

// looseSpellings returns a Perl pattern for the bytes of a text in any case, with the option /i for ASCII. A letter with an accent also
// matches as a Mac writes it, and in Latin-1. restic prints U+FFFD for a byte of Latin-1. ß and ss stand for each other.
func looseSpellings(text string) string {
	var pattern strings.Builder
	for _, r := range strings.ReplaceAll(norm.NFC.String(text), "ss", "ß") {
		forms := append(strings.Split(lookalikes[r], ""), string(r))
		if r == 'ß' {
			forms = append(forms, "ss")
		}
		if r >= utf8.RuneSelf {
			forms = append(forms, encodingsOf(unicode.ToLower(r))...)
			forms = append(forms, encodingsOf(unicode.ToUpper(r))...)
		}
		pattern.WriteString(anyOf(forms))
	}
	return pattern.String()
}

// encodingsOf returns the bytes in which a file's name may have a character outside ASCII.
func encodingsOf(r rune) []string {
	encodings := []string{string(r), norm.NFD.String(string(r))}
	if r <= unicode.MaxLatin1 {
		encodings = append(encodings, string([]byte{byte(r)}), string(unicode.ReplacementChar))
	}
	return encodings
}

// resemblesExpression reports whether a typed pattern has characters that are special in a shell or in a regular expression.
func resemblesExpression(typed string) bool { return strings.ContainsAny(typed, `?[]{}^$|\`) }

// changedInCommands matches what doesn't survive in a command: the markup of Slack, which the parser takes back, and blanks that messages
// join or drop.
var changedInCommands = regexp.MustCompile(`&(amp|lt|gt);|<[a-z]+:|<[!@#]|  | $`)

// typablePath returns the path for `restore --file` that brings a file back. That is the file's own path as people type it. If no
// command can contain that, such as with a line break, it is the nearest folder above, and isOwn is false.
func typablePath(file string) (typed string, isOwn bool) {
	typed = strings.Map(asTyped, file) // This turns a byte that is no UTF-8 into U+FFFD, which can't be typed.
	isOwn = true
	for typed != "/" && !isTypable(typed) {
		typed, isOwn = path.Dir(typed), false
	}
	return typed, isOwn
}

// asTyped returns the character that stands for another one in a command. The function spellings matches both.
func asTyped(r rune) rune {
	for typed, others := range lookalikes {
		if strings.ContainsRune(others, r) {
			return typed
		}
	}
	return r
}

// isTypable reports whether a path reaches a restore unchanged when it is copied from a message.
func isTypable(file string) bool {
	const maxBytes = 400 // A message cuts a longer line.
	isOddBlank := func(r rune) bool { return unicode.IsSpace(r) && r != ' ' }
	if len(file) > maxBytes || strings.ContainsFunc(file, isOddBlank) || changedInCommands.MatchString(file) {
		return false
	}
	return !strings.ContainsFunc(file, prose.Untypable) && model.CheckValue("", model.KindListed, file) == nil
}
