package bot

import (
	"fmt"
	"regexp"
	"strings"
)

// homeCommands has the command of each button that isn't about a run.
var homeCommands = map[string]string{
	actionStatus: "status @%s", actionBackup: "export cluster @%s",
	actionRunNow: "schedule run %s", actionPause: "schedule pause %s", actionContinue: "schedule resume %s",
}

// isHomeButton reports whether an action ID belongs to a button about a cluster or a schedule.
func isHomeButton(id string) bool { return homeCommands[id] != "" }

// homeCommand returns the command that such a button gives for the named cluster or schedule.
func homeCommand(id, name string) string { return fmt.Sprintf(homeCommands[id], name) }

// restoreCommand returns the command that restores a cluster from the backup of a run.
func restoreCommand(run, cluster string) string { return "import cluster " + run + " @" + cluster }

// isRunButton reports whether an action ID is itself the name of a command that takes a run's ID.
func isRunButton(id string) bool {
	return id == actionRetry || id == actionOutput || id == actionAcknowledge || id == actionCancel
}

// begins reports whether a button begins a run.
func begins(action string) bool {
	return action == actionRetry || action == actionBackup || action == actionRunNow || strings.HasPrefix(action, actionOffer)
}

// reportLabels has what the buttons of a report say instead of the beginning of a command.
var reportLabels = []struct{ command, label string }{
	{"run ", "Show run "},
	{"export cluster @", "Back up @"}, {"status @", "Check @"}, {"patch status @", "Patches of @"}, {"backups @", "Backups of @"},
}

func reportLabel(command string) string {
	for _, short := range reportLabels {
		if about, ok := strings.CutPrefix(command, short.command); ok {
			return short.label + about
		}
	}
	return command
}

var (
	// toType matches words before a command that people are to type.
	toType = regexp.MustCompile(`(?i)\b(type|type one of:|mean|begin with|resume with) $`)
	// notOurs matches what people type in a shell, or in a config.
	notOurs = regexp.MustCompile(`^([^a-z]|(kato|alsbot|systemctl|sudo)\b)`)
)

// typed puts the slash command before those commands between back-ticks that a text tells
// people to type: Slack sends alsbot nothing else.
func typed(slash, s string) string {
	if slash == "" {
		return s
	}
	pieces, typing := strings.Split(s, "`"), false
	for i, piece := range pieces {
		switch {
		case i%2 == 0:
			typing = toType.MatchString(piece) || typing && !strings.Contains(piece, ". ")
		case typing && piece != "" && !notOurs.MatchString(piece):
			pieces[i] = slash + " " + piece
		}
	}
	return strings.Join(pieces, "`")
}

// startsWithProgram reports whether a text begins with the name of a program, which is always written in lower case.
func startsWithProgram(s string) bool {
	return strings.HasPrefix(s, "kato") || strings.HasPrefix(s, "alsbot")
}
