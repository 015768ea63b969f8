// Package kato parses the output of kato, the administration tool of ALS, and of other commands on the nodes.
//
// A line that a parser doesn't understand makes the output unreadable: it is never taken for "none" or "healthy". The same
// holds for empty output and for output that breaks off, because kato may be killed at any time. With an error, a parser also
// returns the part that it could read. That part may be shown to people, but nothing may be concluded from it.
package kato

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"alsbot/internal/text/printed"
)

// readLines calls understand for each complete line of kato's answer. understand parses the line, and reports whether it could.
// readLines returns an error if no line was understood, if the answer is cut off, or if a line wasn't understood and isn't noise,
// such as a login banner. what names the answer in errors, as in "the list of nodes".
func readLines(out []byte, what string, understand func(line string) bool) error {
	lines := printed.Lines(out)
	// The lines before a cut are still read, so that the caller gets the readable part.
	cutErr := Ended(out)
	if cutErr != nil {
		lines = lines[:len(lines)-1]
	}

	var unknown []string
	understoodAny := false
	for _, line := range lines {
		if understand(line) {
			understoodAny = true
		} else if !isNoise(line) {
			unknown = append(unknown, printed.Quotation(line, 120))
		}
	}

	const maxQuoted = 3
	switch {
	case !understoodAny:
		return unreadable(out, what)
	case len(unknown) > maxQuoted:
		quoted := strings.Join(unknown[:maxQuoted], ", ")
		return fmt.Errorf("%s is incomplete: alsbot can't read %s and %d more", what, quoted, len(unknown)-maxQuoted)
	case len(unknown) > 0:
		return fmt.Errorf("%s is incomplete: alsbot can't read %s", what, strings.Join(unknown, ", "))
	case cutErr != nil:
		return fmt.Errorf("%s is incomplete: %w", what, cutErr)
	}

	return nil
}

// unreadable returns the error for an output that couldn't be parsed. It quotes kato's error message, or else the first line.
func unreadable(out []byte, what string) error {
	if complaint := Complaint(out); complaint != "" {
		return fmt.Errorf("%s couldn't be read: %s", what, complaint)
	}
	for _, line := range printed.Lines(out) {
		if !isNoise(line) {
			return fmt.Errorf("%s couldn't be read: it begins with %s", what, printed.Quotation(line, 120))
		}
	}
	return errors.New(what + " couldn't be read: kato didn't print it")
}

// Ended returns an error if an answer breaks off in the middle of a line.
func Ended(out []byte) error {
	afterLastNewline := out[bytes.LastIndexByte(out, '\n')+1:]
	if last := printed.Lines(afterLastNewline)[0]; !isNoise(last) {
		return fmt.Errorf("the output is cut off at %s", printed.Quotation(last, 60))
	}
	return nil
}

// asJSON returns kato's answer without noise, such as login banners, and reports whether the rest is a JSON array or object.
func asJSON(out []byte) (text []byte, isJSON bool) {
	trimmed := strings.TrimSpace(strings.Join(linesWithoutNoise(out), "\n"))
	isArrayOrObject := strings.HasPrefix(trimmed, "[") || strings.HasPrefix(trimmed, "{")
	text = []byte(trimmed)
	return text, isArrayOrObject && json.Valid(text)
}
