package kato

import (
	"encoding/json"
	"errors"
	"regexp"
	"strings"

	"alsbot/internal/text/printed"
)

// Mark returns the time and the status of an entry, by which a later reading of the history recognizes it.
func (a Action) Mark() string { return a.When + " " + strings.ToLower(a.Status) }

// Action is one entry of kato's history. A field that kato does not tell is
// "".
type Action struct {
	When, Node, Command, Status string
}

// entry is an Action as kato prints it.
type entry struct {
	Time                  any
	Node, Command, Status string
}

var historyLog = regexp.MustCompile(`^\[info\] \(\d+\) INVOKE-ADMIN-ACTION (\{.*\})$`)

// ReadHistory reads the output of `kato history --json`, or lines of kato.log. A history
// that lists no action is not an error.
func ReadHistory(out []byte) (actions []Action, err error) {
	const what = "kato's history"
	var entries []entry
	if text, is := isJSON(out); is {
		if json.Unmarshal(text, &entries) != nil {
			return nil, unreadable(out, what)
		}
	} else {
		err = readLines(out, what, func(line string) bool {
			var e entry
			m := historyLog.FindStringSubmatch(line)
			if m == nil || json.Unmarshal([]byte(m[1]), &e) != nil {
				return false
			}
			entries = append(entries, e)
			return true
		})
	}

	for _, e := range entries {
		if e.Command == "" || e.Status == "" {
			return actions, errors.New(what + " is incomplete: it has an entry without a command or its status")
		}

		when, _ := e.Time.(string)
		// The command is compared with alsbot's own, which may have many flags.
		actions = append(actions, Action{
			When:    printed.Printable(when, 40),
			Node:    printed.Printable(e.Node, 45),
			Command: printed.Printable(e.Command, 8000),
			Status:  printed.Printable(e.Status, 40),
		})
	}

	return actions, err
}
