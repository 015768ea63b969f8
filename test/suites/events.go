package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"alsbot/sim/sweep"
)

// event is a line of `go test -json`.
type event struct{ Action, Package, Test, Key string }

// readEvents returns the events of the tests in a file, without their output.
func readEvents(file string) (events []event, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	for line := range bytes.Lines(text) {
		if bytes.Contains(line, []byte(`"Action":"output"`)) { // These are most lines, and decoding them would take seconds.
			continue
		}
		var e event
		if err := json.Unmarshal(line, &e); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		if e.Test != "" {
			events = append(events, e)
		}
	}
	return events, nil
}

// skipped returns the tests that were skipped for another reason than their level.
func skipped(events []event) (tests []string) {
	isPartial := map[string]bool{}
	for _, e := range events {
		name := e.Package + "." + e.Test
		if e.Key == sweep.Partial {
			isPartial[name] = true
		} else if e.Action == "skip" && !isPartial[name] {
			tests = append(tests, name)
		}
	}
	return tests
}

// finished returns the tests of a package that have passed with all their cases. Of a test that has left something out, it returns
// the finished subtests, so that only the others run.
func finished(events []event, pkg string) []string {
	var passed []string
	partial := map[string]bool{}
	for _, e := range events {
		switch {
		case e.Package != pkg:
		case e.Action == "pass":
			passed = append(passed, e.Test)
		case e.Action == "skip" || e.Key == sweep.Partial:
			for _, name := range append(parents(e.Test), e.Test) {
				partial[name] = true
			}
		}
	}
	whole := map[string]bool{}
	for _, name := range passed {
		whole[name] = !partial[name]
	}
	return slices.DeleteFunc(passed, func(name string) bool {
		return !whole[name] || slices.ContainsFunc(parents(name), func(parent string) bool { return whole[parent] })
	})
}

// parents returns the names of the tests around a subtest.
func parents(test string) (all []string) {
	for i, letter := range test {
		if letter == '/' {
			all = append(all, test[:i])
		}
	}
	return all
}

// skipPattern returns the value of -skip for exactly these tests.
func skipPattern(tests []string) string {
	var patterns []string
	for _, name := range tests {
		patterns = append(patterns, "^"+strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^")+"$")
	}
	return strings.Join(patterns, "|")
}
