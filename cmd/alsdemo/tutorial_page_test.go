package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// step is one thing that the tutorial tells its reader to do or to look at.
type step struct {
	line       int
	kind, text string
}

// stepInPage matches a code block with the comment before it, or bold text with the verb before it.
var stepInPage = regexp.MustCompile("(?ms)(?:^<!-- ([^\n]*) -->\n)?^ *```\\w*\n(.*?)\n *```$" +
	`|(?:\b((?i:press|confirm\s+with|choose|enter))\s+)?\*\*(.+?)\*\*`)

// stepsOf returns the steps of a page in their order. The kind of a code block is its comment.
// The kind of bold text is the verb before it, "channel" for a channel's name, and otherwise "person".
func stepsOf(page string) (steps []step) {
	for _, at := range stepInPage.FindAllStringSubmatchIndex(page, -1) {
		group := func(n int) string { return page[max(at[2*n], 0):max(at[2*n+1], 0)] }
		s := step{line: 1 + strings.Count(page[:at[0]], "\n"), kind: strings.ToLower(oneLine(group(3))), text: oneLine(group(4))}
		switch {
		case s.text == "":
			s.kind, _, _ = strings.Cut(group(1), ":")
			s.text = group(2)
		case s.kind == "" && strings.HasPrefix(s.text, "#"):
			s.kind = "channel"
		case s.kind == "":
			s.kind = "person"
		}
		steps = append(steps, s)
	}
	return steps
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

const (
	demoDirectory = `/tmp/alsdemo-\d+`
	anyTime       = `(?:at )?(?:\d{4}-\d\d-\d\d )?\d\d:\d\d UTC`
	anyDuration   = `\d+ (?:s|min)(?: \d+ s)?\b`
	anyID         = `\b[0-9a-z]{10}\b`
)

// variables lists what differs from one demo to the next: how it looks in the page, and what may take its place.
var variables = []struct{ inPage, inDemo string }{
	{demoDirectory, `\S+`},
	{`\b8080\b`, `\d+`},
	{anyTime, anyTime},
	{anyDuration, anyDuration},
	{`\d+ KiB`, `\d+ KiB`}, // An archive contains times, so its compressed size varies.
	{anyID, anyID},
}

var variable = func() *regexp.Regexp {
	var each []string
	for _, v := range variables {
		each = append(each, "("+v.inPage+")")
	}
	return regexp.MustCompile(strings.Join(each, "|"))
}()

// shows reports whether output is what a block of the page shows. A line "…" in the block stands for any number of lines.
func shows(block, output string) bool {
	pattern := "^"
	for line := range strings.Lines(tidy(block)) {
		if line == "…\n" {
			pattern += `(?:.*\n)*`
		} else {
			pattern += linePattern(line)
		}
	}
	return regexp.MustCompile(pattern + "$").MatchString(tidy(output))
}

// linePattern returns a regular expression for a line of the page, in which only the variables may differ.
func linePattern(line string) string {
	pattern, from := "", 0
	for _, at := range variable.FindAllStringSubmatchIndex(line, -1) {
		if !strings.ContainsAny(line[at[0]:at[1]], "0123456789") {
			continue // This is a word of ten letters, not an ID.
		}
		for i, v := range variables {
			if at[2*i+2] >= 0 {
				pattern, from = pattern+regexp.QuoteMeta(line[from:at[0]])+v.inDemo, at[1]
			}
		}
	}
	return pattern + regexp.QuoteMeta(line[from:])
}

// tidy removes empty lines and repeated spaces, and ends each line with a newline.
func tidy(text string) (tidied string) {
	for line := range strings.Lines(text) {
		if line = oneLine(line); line != "" {
			tidied += line + "\n"
		}
	}
	return tidied
}

func TestStepsOfAPage(t *testing.T) {
	page := "As **Ann** in **#prod**, type:\n\n<!-- type -->\n```text\n/als **\n```\n\nPress\n**Do the\nsame**.\n\n```\nunmarked\n```\n"
	const want = "[{1 person Ann} {1 channel #prod} {3 type /als **} {8 press Do the same} {12  unmarked}]"
	if got := fmt.Sprint(stepsOf(page)); got != want {
		t.Errorf("the steps are %s, not %s", got, want)
	}
}

func TestOnlyVariablesMayDiffer(t *testing.T) {
	const block = "controller is running.\n…\ntook 12 s  ·  run cw10mc9e7w"
	for output, want := range map[string]bool{
		"controller is running.\ntook 1 min 2 s · run abcdefghjk":       true,
		"controller is running.\nWhy: test\ntook 1 s · run 0123456789":  true,
		"filesystem is running.\ntook 12 s · run cw10mc9e7w":            false,
		"controller is running. Or not.\ntook 12 s · run cw10mc9e7w":    false,
		"controller is running.\ntook 12 s · run cw10mc9e7w\n[Undo…]":   false,
		"Warning\ncontroller is running.\ntook 12 s · run cw10mc9e7w\n": false,
	} {
		if shows(block, output) != want {
			t.Errorf("shows(%q) is not %v", output, want)
		}
	}
}
