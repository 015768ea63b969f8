package problem

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"

	"alsbot/internal/text/prose"
)

// This file names problems. A subject names one thing, and people can type it without quotes.

// These words stand in a subject in place of a host.
const (
	wholeCluster = "cluster"
	itself       = "alsbot"
)

const subjectOfContact = wholeCluster + ":contact"

// punctuation matches the punctuation of ASCII that a shell or alsbot's parser may read, and the blanks and quotes of any script.
var punctuation = regexp.MustCompile(`[^A-Za-z0-9._/@\x{80}-\x{10FFFF}-]|[\pC\pZ\p{Pi}\p{Pf}„ˋ\x{FFFD}]`)

// isUntypable reports whether a character can't stand in a subject.
func isUntypable(r rune) bool { return prose.Invisible(r) || punctuation.MatchString(string(r)) }

// maxNameInSubject keeps a subject within what the parser accepts.
const maxNameInSubject = 120

// SubjectOf returns the ID of a problem, which people type to mute it, as in db1:disk:/data.
// The ID of an unreachable host is only the host's name.
func SubjectOf(kind Kind, host, name string) string {
	if kind == HostDown {
		return host
	}

	subject := plainWord(cmp.Or(host, wholeCluster)) + ":" + kinds[kind].word
	// The name is that of a path or a database, so two different names must not give the same ID.
	if kinds[kind].namesData {
		return withPart(subject, exactWord(name))
	}
	return withPart(subject, plainWord(name))
}

// withPart appends a part to a problem's ID, as "/data" to "db1:disk", unless the part is empty.
// A part that is too long is cut, and ends with a digest of the whole part.
func withPart(subject, part string) string {
	const digestBytes = 4

	if len(part) > maxNameInSubject {
		digest := sha256.Sum256([]byte(part))
		keptBytes := maxNameInSubject - 2*digestBytes - 1 // The digest takes two hex digits for each byte, and a hyphen.
		part = fmt.Sprintf("%s-%x", strings.ToValidUTF8(part[:keptBytes], ""), digest[:digestBytes])
	}

	if part == "" {
		return subject
	}
	return subject + ":" + part
}

// plainWord replaces the characters that people can't type in a subject by hyphens, and trims hyphens from both ends.
func plainWord(name string) string {
	return strings.Trim(strings.Join(strings.FieldsFunc(name, isUntypable), "-"), "-")
}

// exactWord percent-encodes the characters that people can't type in a subject, as a URL does, so that no two names get the same word.
func exactWord(name string) string {
	var word strings.Builder
	for character := range strings.SplitSeq(name, "") {
		if !strings.ContainsFunc(character, isUntypable) {
			word.WriteString(character)
			continue
		}

		for _, b := range []byte(character) {
			fmt.Fprintf(&word, "%%%02X", b)
		}
	}
	return word.String()
}
