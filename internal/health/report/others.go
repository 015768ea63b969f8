package report

import (
	"path"
	"slices"
	"strings"
	"time"

	"alsbot/internal/kato"
)

// Ran is a command that alsbot sent to a node. Without Argv, it stands for any command of alsbot in a period whose records were
// lost when the store was restored.
type Ran struct {
	Argv     []string
	From, To time.Time
}

// clocksApart is the tolerance for alsbot's own clock, which may have been adjusted since a command ran, or may be another
// replica's.
const clocksApart = 2 * time.Minute

// ByOthers returns the entries of kato's history since a time that people ran without alsbot. ours contains the commands that alsbot sent.
// Each of those explains one action per node, because somebody else may run the same command too.
// apart returns the difference between a node's clock and alsbot's. An action with an unreadable time is included.
// An action dated in the future comes from a wrong clock, and is left out.
func ByOthers(actions []kato.Action, ours []Ran, since time.Time, apart func(node string) time.Duration) (others []kato.Action) {
	type commandOnNode struct {
		command int // command is an index of ours.
		node    string
	}
	isUsed := map[commandOnNode]bool{}

	for _, action := range actions {
		at, err := time.Parse(time.RFC3339Nano, action.When)
		hasTime := err == nil
		offset := apart(action.Node)
		isOutsidePeriod := at.Before(since.Add(offset)) || at.After(time.Now().AddDate(0, 0, 1))
		if hasTime && isOutsidePeriod {
			continue
		}

		isExplained := false
		for i, command := range ours {
			key := commandOnNode{i, action.Node}
			timeFits := !hasTime || command.ranAround(at, offset+clocksApart)
			if timeFits && !isUsed[key] && command.explains(action) {
				isUsed[key] = command.Argv != nil // An entry without Argv explains any number of actions.
				isExplained = true
				break
			}
		}

		if !isExplained {
			others = append(others, action)
		}
	}

	return others
}

// ranAround reports whether a time lies within the command's period, give or take a tolerance.
func (r Ran) ranAround(at time.Time, tolerance time.Duration) bool {
	return !at.Before(r.From.Add(-tolerance)) && !at.After(r.To.Add(tolerance))
}

// explains reports whether an entry of kato's history is this command, which alsbot sent.
// The path of kato and a wrapper such as sudo make no difference.
func (r Ran) explains(action kato.Action) bool {
	if r.Argv == nil { // Such an entry stands for any command in a period whose records were lost.
		return true
	}

	words := strings.Fields(action.Command)
	if len(words) < 2 {
		return false
	}
	program, args := words[0], words[1:]

	// The program is the first word of Argv, or follows a wrapper. All words after it have to be the action's arguments.
	for i, word := range r.Argv {
		mayBeProgram := i == 0 || path.Base(word) == path.Base(program)
		rest := strings.Fields(strings.Join(r.Argv[i+1:], " "))
		if mayBeProgram && slices.Equal(args, rest) {
			return true
		}
	}
	return false
}
