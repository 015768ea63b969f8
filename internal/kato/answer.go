// Package kato parses the output of kato, the administration tool of ALS, and of other commands on the nodes.
//
// A line that a parser doesn't understand makes the output unreadable: it is never taken for "none" or "healthy". The same
// holds for empty output and for output that breaks off, because kato may be killed at any time. With an error, a parser also
// returns the part that it could read. That part may be shown to people, but nothing may be concluded from it.
package kato

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
)

// readLines calls understand for each line of an answer. Its error shows the lines that it
// doesn't understand. what names the answer: "the list of nodes".
func readLines(out []byte, what string, understand func(line string) bool) error {
	var odd []string
	silent := true
	lines := printed.Lines(out)
	end := Ended(out)
	if end != nil {
		lines = lines[:len(lines)-1]
	}

	for _, l := range lines {
		if understand(l) {
			silent = false
		} else if !isNoise(l) {
			odd = append(odd, printed.Quotation(l, 120))
		}
	}

	switch {
	case silent:
		return unreadable(out, what)
	case len(odd) > 3:
		return fmt.Errorf("%s is incomplete: alsbot can't read %s and %d more", what, strings.Join(odd[:3], ", "), len(odd)-3)
	case len(odd) > 0:
		return fmt.Errorf("%s is incomplete: alsbot can't read %s", what, strings.Join(odd, ", "))
	case end != nil:
		return fmt.Errorf("%s is incomplete: %w", what, end)
	}

	return nil
}

// unreadable returns the error for an output that couldn't be parsed. It quotes kato's error message, or else the first line.
func unreadable(out []byte, what string) error {
	if said := Complaint(out); said != "" {
		return fmt.Errorf("%s couldn't be read: %s", what, said)
	}
	for _, l := range printed.Lines(out) {
		if !isNoise(l) {
			return fmt.Errorf("%s couldn't be read: it begins with %s", what, printed.Quotation(l, 120))
		}
	}
	return errors.New(what + " couldn't be read: kato didn't print it")
}

// Ended returns an error if an answer breaks off in the middle of a line.
func Ended(out []byte) error {
	if last := printed.Lines(out[strings.LastIndexByte(string(out), '\n')+1:])[0]; !isNoise(last) {
		return fmt.Errorf("the output is cut off at %s", printed.Quotation(last, 60))
	}
	return nil
}

// isJSON reports whether an answer is JSON, and returns it without the noise around and in it.
func isJSON(out []byte) ([]byte, bool) {
	text := strings.TrimSpace(strings.Join(slices.DeleteFunc(printed.Lines(out), isNoise), "\n"))
	return []byte(text), json.Valid([]byte(text)) && strings.ContainsAny(text[:1], "[{")
}
