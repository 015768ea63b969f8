package action

import (
	"fmt"
	"regexp"
	"strings"

	"alsbot/als"
	"alsbot/internal/grammar"
	"alsbot/internal/model"
	"alsbot/internal/ops/katopatch"
	"alsbot/internal/ops/ospatch"
	"alsbot/internal/planning/repair"
	"alsbot/internal/text/prose"
)

// homeCommands has the command of each button about a cluster or a schedule.
var homeCommands = map[string]string{
	Status: "status @%s", Backup: "export cluster @%s",
	RunNow: "schedule run %s", Pause: "schedule pause %s", Resume: "schedule resume %s",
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

// StartsRun reports whether a press of a button starts a new run.
func StartsRun(action string) bool {
	return action == Retry || action == Backup || action == RunNow || strings.HasPrefix(action, OfferPrefix)
}

// labels has short button labels. Each replaces the beginning of a command.
var labels = []struct{ command, label string }{
	{"run ", "Show run "},
	{"export cluster @", "Back up @"}, {"status @", "Check @"}, {"patch status @", "Patches of @"}, {"backups @", "Backups of @"},
	{"os status @", "Updates of @"}, {"schedule resume ", "Resume "}, {"undrain ", "Undrain "},
	{"retry ", "Retry run "}, {"backups take @", "Back up @"}, {"backups rehearse ", "Rehearse "}, {"backups fetch ", "Copy backup "},
}

// Label returns a short button label for a command, or the command itself if it has none.
func Label(command string) string {
	if label := labelOfWork(command); label != "" {
		return label
	}
	if about, isLog := strings.CutPrefix(command, "logs "); isLog {
		unit, _, _ := strings.Cut(about, " ")
		return "Log of " + unit
	}
	for _, short := range labels {
		if about, ok := strings.CutPrefix(command, short.command); ok {
			return short.label + about
		}
	}
	return command
}

// workOperations has the operations whose labels labelOfWork makes.
var workOperations = model.Catalogue{ospatch.Patch.WithCommonFlags(), ospatch.Reboot.WithCommonFlags(), ospatch.Undo.WithCommonFlags(),
	katopatch.Install.WithCommonFlags()}

// labelOfWork returns the label of a command that installs, undoes or reboots, or "". People expect such work at night, so the label
// says when it starts.
func labelOfWork(command string) string {
	if schedule, isSchedule := strings.CutPrefix(command, HomeCommand(RunNow, "")); isSchedule {
		name, _, _ := strings.Cut(schedule, " ")
		return "Run " + name + " now"
	}
	req, err := grammar.ParseForAnyKind(command, workOperations)
	if err != nil || req.Dry {
		return ""
	}
	hosts := strings.FieldsFunc(req.Flag(model.FlagNode), func(r rune) bool { return r == ',' })
	where, start := "@"+req.Cluster, " now"
	if len(hosts) > 0 {
		where = prose.NameOrCount(hosts, "host")
	}
	if req.Has(model.FlagAt) {
		start = " on " + req.Flag(model.FlagAt)
	}
	switch {
	case req.Operation == repair.UndoName:
		return repair.Action{Verb: repair.Undo, Hosts: hosts}.Label()
	case req.Operation == ospatch.Reboot.Name:
		return "Reboot " + where + start
	case als.InstallsSoftware(req) && len(req.Args) > 0:
		return "Install " + prose.NameOrCount(req.Args, "package") + start
	case als.InstallsSoftware(req):
		return "Patch " + where + start
	}
	return ""
}

var (
	// typeInstruction matches the words with which a text tells people to type the command that follows.
	typeInstruction = regexp.MustCompile(`(?i)\b(type|type one of:|mean|begin with|resume with) $`)
	// foreignCommand matches what people type in a shell or a config, and not in Slack.
	foreignCommand = regexp.MustCompile(`^([^a-z]|(kato|alsbot|systemctl|sudo)\b)`)
)

// WithSlash puts the slash command before each command in back-ticks that s tells people to type. Without it, Slack wouldn't send
// the command to alsbot.
func WithSlash(slash, s string) string {
	if slash == "" || !strings.Contains(s, "`") {
		return s
	}
	pieces := strings.Split(s, "`")
	typing := false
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
