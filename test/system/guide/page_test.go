//go:build full

// Package guide follows the README and the chapters of the guide as a reader would, and checks every output that they show.
// test/README.md explains how a page marks its steps.
package guide

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// root is the top of the repository.
const root = "../../.."

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// step is one thing that a page tells its reader to do, or to look at.
type step struct {
	line int
	// kind is the language of a code block, "meanwhile" for an event, or the words before bold text, such as "Bob presses".
	kind string
	text string
}

var stepInPage = regexp.MustCompile("(?ms)(^<!-- (?:run|file [^\n]*) -->\n)?^```(\\w*)\n(.*?)\n```$" +
	`|^<!-- (meanwhile): ([^\n]*) -->$` +
	`|\b(Press|Bob presses|Bob enters) \*\*(.+?)\*\*`)

// stepsOf returns the steps of a page in their order. It leaves out the blocks that TestBlocksOfDocuments runs.
func stepsOf(page string) (steps []step) {
	for _, at := range stepInPage.FindAllStringSubmatchIndex(page, -1) {
		group := func(n int) string { return page[max(at[2*n], 0):max(at[2*n+1], 0)] }
		if group(1) == "" {
			line := 1 + strings.Count(page[:at[0]], "\n")
			steps = append(steps, step{line, group(2) + group(4) + group(6), group(3) + group(5) + group(7)})
		}
	}
	return steps
}

// command is one command of a console block.
type command struct{ host, line, output string }

var prompt = regexp.MustCompile(`^(\w*)\$ (.*)`)

// commandsOf splits a console block. An indented line right below a command continues that command.
func commandsOf(block string) (commands []command) {
	for line := range strings.Lines(block) {
		if typed := prompt.FindStringSubmatch(line); typed != nil {
			commands = append(commands, command{host: typed[1], line: typed[2]})
			continue
		}
		last := &commands[len(commands)-1]
		if last.output == "" && strings.HasPrefix(line, " ") {
			last.line += "\n" + strings.TrimSpace(line)
		} else {
			last.output += line
		}
	}
	return commands
}

func TestStepsOfAPage(t *testing.T) {
	const page = "<!-- meanwhile: it rains -->\n```slack\n/als **\n```\nBob presses **Approve**. **Bold.**\n<!-- run -->\n```sh\nls\n```\n"
	if got := fmt.Sprint(stepsOf(page)); got != "[{1 meanwhile it rains} {2 slack /als **} {5 Bob presses Approve}]" {
		t.Errorf("the steps are %s", got)
	}
	if got := fmt.Sprintf("%q", commandsOf("$ a |\n  b\nout\n  more\ndb1$ c")); got != `[{"" "a |\nb" "out\n  more\n"} {"db1" "c" ""}]` {
		t.Errorf("the commands are %s", got)
	}
}
