package problem

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"
)

// This file names problems. A subject names one thing, and people can type it without quotes.

// These stand in a subject in the place of a host.
const (
	wholeCluster = "cluster"
	itself       = "alsbot"
)

const subjectOfContact = wholeCluster + ":contact"

// untypable matches the punctuation of ASCII that a shell or alsbot's parser may read, and the blanks, quotes and invisible characters
// of any script.
var untypable = regexp.MustCompile(`[^A-Za-z0-9._/@\x{80}-\x{10FFFF}-]+|[\pC\pZ\p{Pi}\p{Pf}„ˋ\x{FE00}-\x{FE0F}\x{FFFD}]+`)

// maxNameInSubject keeps a subject within what the parser accepts.
const maxNameInSubject = 120

// SubjectOf returns the subject of a problem, as in db1:disk:/data. The absence of a host has the host's name alone.
func SubjectOf(kind Kind, host, name string) string {
	if kind == HostDown {
		return host
	}

	subject := plainWord(cmp.Or(host, wholeCluster)) + ":" + kinds[kind].word
	if kinds[kind].namesData {
		return withPart(subject, exactWord(name))
	}
	return withPart(subject, plainWord(name))
}

// withPart adds a part to a subject, unless it is empty. A part that is too long ends with a digest of the whole.
func withPart(subject, part string) string {
	const digestBytes = 4

	if len(part) > maxNameInSubject {
		digest := sha256.Sum256([]byte(part))
		part = fmt.Sprintf("%s-%x", strings.ToValidUTF8(part[:maxNameInSubject-2*digestBytes-1], ""), digest[:digestBytes])
	}

	if part == "" {
		return subject
	}
	return subject + ":" + part
}

// plainWord puts a hyphen in the place of what can't be typed.
func plainWord(name string) string { return strings.Trim(untypable.ReplaceAllString(name, "-"), "-") }

// exactWord writes what can't be typed as a URL does, so that no two names get the same word.
func exactWord(name string) string {
	return untypable.ReplaceAllStringFunc(name, func(bytes string) string {
		return "%" + strings.ReplaceAll(fmt.Sprintf("% X", bytes), " ", "%")
	})
}
