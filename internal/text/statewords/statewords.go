// Package statewords contains the icon and the words for each state of a run.
package statewords

import (
	"cmp"
	"strings"
)

// Words contains the texts that describe one state.
type Words struct {
	Icon  string
	Label string // Label heads a message.
	// NothingRan is true if a run ends in this state only before it starts.
	NothingRan bool
	// Ended completes the sentence "the run …". Halfway completes it for a run that had begun to change something.
	Ended, Halfway string
}

// Name returns the label for the middle of a line.
func (w Words) Name() string { return strings.ToLower(w.Label) }

var states = map[string]Words{
	"planned":           {Icon: "🔎", Label: "Checking the cluster"},
	"awaiting_approval": {Icon: "🔐", Label: "Waiting for approval"},
	"queued":            {Icon: "🕒", Label: "Queued"},
	"running":           {Icon: "▶️", Label: "Running"},
	"succeeded":         {Icon: "✅", Label: "Succeeded", Ended: "succeeded"},
	"unconfirmed":       {Icon: "⚠️", Label: "Not confirmed", Ended: "couldn't be confirmed", Halfway: "isn't confirmed"},
	"failed":            {Icon: "❌", Label: "Failed", Ended: "failed", Halfway: "failed"},
	"cancelled":         {Icon: "🚫", Label: "Cancelled", Ended: "was cancelled", Halfway: "was cancelled after it had begun"},
	"lost":              {Icon: "❓", Label: "Outcome unknown", Ended: "has an unknown outcome"},
	"rejected":          {Icon: "⛔", Label: "Rejected", NothingRan: true, Ended: "was rejected"},
	"expired":           {Icon: "⌛", Label: "Expired", NothingRan: true, Ended: "didn't start"},
	"void":              {Icon: "♻️", Label: "No longer valid", NothingRan: true, Ended: "didn't start"},
}

// Of returns the icon and the words that messages use for the state of a run, such as "failed". Ended is "" unless the state is final.
// An unknown state gets a neutral icon, and its name as label.
func Of[State ~string](state State) Words {
	w := states[string(state)]
	w.Icon = cmp.Or(w.Icon, "•")
	w.Label = cmp.Or(w.Label, string(state))
	w.Halfway = cmp.Or(w.Halfway, "didn't finish")
	return w
}

// Plain returns the stored name of a state, with spaces for its underscores. Programs and screen readers search for that name.
func Plain[State ~string](state State) string { return strings.ReplaceAll(string(state), "_", " ") }
