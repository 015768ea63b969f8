package main

import (
	"bytes"
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strings"

	"alsbot/sim/sweep"
)

// event is a line of `go test -json`.
type event struct{ Action, Package, Test, Key string }

// finished returns the tests of a package that have passed with all their cases. Of a test that has left something out, it returns
// the finished subtests, so that only the others run.
func finished(events []byte, pkg string) ([]string, error) {
	var passed []string
	partial := map[string]bool{}
	for line := range bytes.Lines(events) {
		if bytes.Contains(line, []byte(`"Action":"output"`)) { // These are most lines, and decoding them would take seconds.
			continue
		}
		var e event
		if err := json.Unmarshal(line, &e); err != nil {
			return nil, err
		}
		switch {
		case e.Package != pkg || e.Test == "":
		case e.Action == "pass":
			passed = append(passed, e.Test)
		case e.Action == "skip" || e.Action == "attr" && e.Key == sweep.Partial:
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
	}), nil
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

// entry is a line of test/before_release.txt.
type entry struct{ dir, test string }

func entries(list string) (all []entry) {
	for line := range strings.Lines(list) {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		for i := 1; i < len(words); i++ {
			all = append(all, entry{dir: words[0], test: words[i]})
		}
	}
	return all
}

// listed returns the tests of a package that a list names.
func listed(list, pkg string) (tests []string) {
	for _, e := range entries(list) {
		if path.Join("alsbot", e.dir) == pkg {
			tests = append(tests, e.test)
		}
	}
	return tests
}

// skipPattern returns the value of -skip for exactly these tests.
func skipPattern(tests []string) string {
	var patterns []string
	for _, name := range tests {
		patterns = append(patterns, "^"+strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^")+"$")
	}
	return strings.Join(patterns, "|")
}
