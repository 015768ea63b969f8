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

func TestStepsOfAPage(t *testing.T) {
	page := "As **Ann** in **#prod**, type:\n\n<!-- type -->\n```text\n/als **\n```\n\nPress\n**Do the\nsame**.\n\n```\nunmarked\n```\n"
	const want = "[{1 person Ann} {1 channel #prod} {3 type /als **} {8 press Do the same} {12  unmarked}]"
	if got := fmt.Sprint(stepsOf(page)); got != want {
		t.Errorf("the steps are %s, not %s", got, want)
	}
}
