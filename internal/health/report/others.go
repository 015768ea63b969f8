package report

import (
	"path"
	"slices"
	"strings"
	"time"

	"alsbot/internal/kato"
)

// Ran is a command that alsbot has sent to a node. Without Argv, it stands for any command of alsbot in a period whose records were
// lost when the store was restored.
type Ran struct {
	Argv     []string
	From, To time.Time
}

// clocksApart is the tolerance for alsbot's own clock, which may have been adjusted since a command ran, or may be another
// replica's.
const clocksApart = 2 * time.Minute

// ByOthers returns the actions since a time that none of alsbot's commands explains. Each command explains one action per node,
// because somebody else may run the same command too. apart returns the difference between a node's clock and alsbot's. An action
// with an unreadable time is included. An action dated in the future comes from a wrong clock, and is left out.
func ByOthers(all []kato.Action, ours []Ran, since time.Time, apart func(node string) time.Duration) []kato.Action {
	type onNode struct {
		command int
		node    string
	}
	used := map[onNode]bool{}
	explained := func(a kato.Action) bool {
		at, err := time.Parse(time.RFC3339Nano, a.When)
		tolerance := apart(a.Node) + clocksApart
		if err == nil && (at.Before(since.Add(tolerance-clocksApart)) || at.After(time.Now().AddDate(0, 0, 1))) {
			return true
		}

		for i, r := range ours {
			timeFits := err != nil || !at.Before(r.From.Add(-tolerance)) && !at.After(r.To.Add(tolerance))
			one := onNode{i, a.Node}
			if timeFits && !used[one] && r.explains(a) {
				used[one] = r.Argv != nil // An entry without Argv explains any number of actions.
				return true
			}
		}

		return false
	}

	return slices.DeleteFunc(slices.Clone(all), explained)
}

// explains reports whether an action is this command. The path of kato and a wrapper such as sudo make no difference.
func (r Ran) explains(a kato.Action) bool {
	words := strings.Fields(a.Command)
	for i, word := range r.Argv {
		called := i == 0 || len(words) > 0 && path.Base(word) == path.Base(words[0])
		if called && len(words) > 1 && len(r.Argv) > i+1 && slices.Equal(words[1:], strings.Fields(strings.Join(r.Argv[i+1:], " "))) {
			return true
		}
	}
	return r.Argv == nil // Such an entry stands for any command in a period whose records were lost.
}
