package action

import (
	"fmt"
	"regexp"
	"strings"
)

// homeCommands contains the command of each button about a cluster or a schedule, by action ID. %s stands for the name.
var homeCommands = map[string]string{
	Status: "status @%s",
	Backup: "export cluster @%s",
	RunNow: "schedule run %s",
	Pause:  "schedule pause %s",
	Resume: "schedule resume %s",
}

// IsHomeButton reports whether an action ID belongs to a button about a cluster or a schedule.
func IsHomeButton(id string) bool { return homeCommands[id] != "" }

// HomeCommand returns the command that a button on the Home tab gives for the named cluster or schedule.
func HomeCommand(id, name string) string { return fmt.Sprintf(homeCommands[id], name) }

// RestoreCommand returns the command that restores a cluster from the backup of a run.
func RestoreCommand(run, cluster string) string { return "import cluster " + run + " @" + cluster }

// ChooseRestore returns the command whose form asks which backup of plain hosts to restore.
func ChooseRestore(cluster string) string { return "backups restore @" + cluster }

// RehearseAll returns the command that rehearses the last backups of plain hosts.
func RehearseAll(cluster string) string { return "backups rehearse latest @" + cluster }

// IsRunButton reports whether an action ID is itself the name of a command that takes a run's ID.
func IsRunButton(id string) bool {
	return id == Retry || id == Output || id == Acknowledge || id == Cancel
}

// StartsRun reports whether a press of the button with an action ID starts a new run.
func StartsRun(id string) bool {
	switch id {
	case Retry, Backup, RunNow:
		return true
	}
	return strings.HasPrefix(id, OfferPrefix) || strings.HasPrefix(id, StepPrefix)
}

var (
	// typeInstruction matches the words with which a text tells people to type the command that follows.
	typeInstruction = regexp.MustCompile(`(?i)\b(type|type one of:|mean|begin with|resume with) $`)
	// foreignCommand matches what people type in a shell or a config, and not in Slack.
	foreignCommand = regexp.MustCompile(`^([^a-z]|(kato|alsbot|systemctl|sudo)\b)`)
)

// WithSlash puts the slash command before each command in back-ticks that s tells people to type: "type `runs`" becomes "type `/als runs`".
// Without it, Slack wouldn't send the command to alsbot. Only the words before a command show whether it is to be typed or is only named,
// because stored runs and the outbox have such texts without further data. Shell commands, such as `sudo …`, stay as they are.
func WithSlash(slash, s string) string {
	if slash == "" || !strings.Contains(s, "`") {
		return s
	}

	pieces := strings.Split(s, "`")
	inInstruction := false
	for i, piece := range pieces {
		isProse := i%2 == 0
		if isProse {
			sentenceGoesOn := inInstruction && !strings.Contains(piece, ". ")
			inInstruction = sentenceGoesOn || typeInstruction.MatchString(piece)
			continue
		}

		isForAlsbot := piece != "" && !foreignCommand.MatchString(piece)
		if inInstruction && isForAlsbot {
			pieces[i] = slash + " " + piece
		}
	}

	return strings.Join(pieces, "`")
}
