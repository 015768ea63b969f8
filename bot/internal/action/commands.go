package action

import (
	"fmt"
	"regexp"
	"strings"
)

// homeCommands has the command of each button that isn't about a run.
var homeCommands = map[string]string{
	Status: "status @%s", Backup: "export cluster @%s",
	RunNow: "schedule run %s", Pause: "schedule pause %s", Resume: "schedule resume %s",
}

// IsHomeButton reports whether an action ID belongs to a button about a cluster or a schedule.
func IsHomeButton(id string) bool { return homeCommands[id] != "" }

// HomeCommand returns the command that such a button gives for the named cluster or schedule.
func HomeCommand(id, name string) string { return fmt.Sprintf(homeCommands[id], name) }

// RestoreCommand returns the command that restores a cluster from the backup of a run.
func RestoreCommand(run, cluster string) string { return "import cluster " + run + " @" + cluster }

// IsRunButton reports whether an action ID is itself the name of a command that takes a run's ID.
func IsRunButton(id string) bool {
	return id == Retry || id == Output || id == Acknowledge || id == Cancel
}

// StartsRun reports whether a button begins a run.
func StartsRun(action string) bool {
	return action == Retry || action == Backup || action == RunNow || strings.HasPrefix(action, OfferPrefix)
}

// labels has what the buttons of a report say instead of the beginning of a command.
var labels = []struct{ command, label string }{
	{"run ", "Show run "},
	{"export cluster @", "Back up @"}, {"status @", "Check @"}, {"patch status @", "Patches of @"}, {"backups @", "Backups of @"},
}

func Label(command string) string {
	for _, short := range labels {
		if about, ok := strings.CutPrefix(command, short.command); ok {
			return short.label + about
		}
	}
	return command
}

var (
	// typeInstruction matches words before a command that people are to type.
	typeInstruction = regexp.MustCompile(`(?i)\b(type|type one of:|mean|begin with|resume with) $`)
	// foreignCommand matches what people type in a shell, or in a config.
	foreignCommand = regexp.MustCompile(`^([^a-z]|(kato|alsbot|systemctl|sudo)\b)`)
)

// WithSlash puts the slash command before those commands between back-ticks that a text tells
// people to type: Slack sends alsbot nothing else.
func WithSlash(slash, s string) string {
	if slash == "" {
		return s
	}
	pieces, typing := strings.Split(s, "`"), false
	for i, piece := range pieces {
		switch {
		case i%2 == 0:
			typing = typeInstruction.MatchString(piece) || typing && !strings.Contains(piece, ". ")
		case typing && piece != "" && !foreignCommand.MatchString(piece):
			pieces[i] = slash + " " + piece
		}
	}
	return strings.Join(pieces, "`")
}

// StartsWithProgram reports whether a text begins with the name of a program, which is always written in lower case.
func StartsWithProgram(s string) bool {
	return strings.HasPrefix(s, "kato") || strings.HasPrefix(s, "alsbot")
}
