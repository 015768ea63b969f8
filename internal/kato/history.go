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

// Action is one entry of kato's history. A field that kato doesn't print is "".
type Action struct {
	When, Node, Command, Status string
}

// entry is an Action as kato prints it.
type entry struct {
	Time                  any
	Node, Command, Status string
}

var historyLog = regexp.MustCompile(`^\[info\] \(\d+\) INVOKE-ADMIN-ACTION (\{.*\})$`)

// historyName is what errors call the output of `kato history`.
const historyName = "kato's history"

// readEntries reads the commands that kato recorded, from the JSON array of `kato history` or from lines of kato.log.
// With an error, it returns the entries that it could read.
func readEntries(out []byte) (entries []entry, err error) {
	if text, isJSON := asJSON(out); isJSON {
		if json.Unmarshal(text, &entries) != nil {
			return nil, unreadable(out, historyName)
		}
		return entries, nil
	}

	err = readLines(out, historyName, func(line string) bool {
		var e entry
		m := historyLog.FindStringSubmatch(line)
		if m == nil || json.Unmarshal([]byte(m[1]), &e) != nil {
			return false
		}
		entries = append(entries, e)
		return true
	})
	return entries, err
}

// ReadHistory reads the output of `kato history --json`, or lines of kato.log. A history that lists no action is not an error.
// With an error, it also returns the actions that it could read.
func ReadHistory(out []byte) (actions []Action, err error) {
	entries, err := readEntries(out)
	for _, e := range entries {
		if e.Command == "" || e.Status == "" {
			return actions, errors.New(historyName + " is incomplete: it has an entry without a command or its status")
		}

		when, _ := e.Time.(string)
		actions = append(actions, Action{
			When: printed.Printable(when, 40),
			Node: printed.Printable(e.Node, 45),
			// The command is compared with alsbot's own command, which may have many flags.
			Command: printed.Printable(e.Command, 8000),
			Status:  printed.Printable(e.Status, 40),
		})
	}

	return actions, err
}
