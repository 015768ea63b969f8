package als

import (
	"fmt"
	"slices"
	"strings"
)

// HelpGroup is the commands for one kind of work.
type HelpGroup struct {
	Title    string
	Commands []HelpLine
}

// HelpLine is a command, and what it does in a few words.
type HelpLine struct{ Name, Does string }

// helpGroups orders the commands by what people come for, the most frequent first. A name and its words fit on one line of
// a phone; a test holds that, and that every command is here.
var helpGroups = []HelpGroup{
	{"Check a cluster", []HelpLine{
		{"status", "which roles are running"}, {"logs", "the end of a role's log"}, {"daily", "the daily report"},
		{"clusters", "the health of all clusters"}, {"nodes", "nodes and their roles"}, {"processes", "which processes are running"},
		{"roles", "the processes of a role"}, {"info", "a node's roles and endpoint"}, {"version", "the version of kato"},
		{"uptime", "uptime and load of each node"}, {"inspect", "run kato's health tests"}, {"history", "who ran which kato command"},
		{"report", "make a report for support"},
	}},
	{"Patch and upgrade", []HelpLine{
		{"patch status", "which patches are waiting"}, {"patch install", "install, and restart roles"},
		{"patch revert", "remove patches"}, {"patch reinstall", "install a patch again"}, {"patch update", "fetch the list of patches"},
		{"patch reset", "forget what is installed"}, {"upgrade status", "an upgrade's progress"},
		{"upgrade cluster", "upgrade every node"}, {"upgrade node", "upgrade one node"},
	}},
	{"Back up and restore", []HelpLine{
		{"export cluster", "take a backup"}, {"backups", "list the backups"}, {"import cluster", "WIPE, restore"},
		{"export node", "back up one node"}, {"import node", "WIPE and restore one node"}, {"backups verify", "read a backup again"},
		{"backups rehearse", "test a restore"}, {"backups fetch", "copy a backup off its node"}, {"backups put", "copy a backup to a node"},
		{"backups prune", "remove old backups"}, {"backups accept", "accept a smaller backup"},
	}},
	{"Start and stop", []HelpLine{
		{"restart", "restart roles"}, {"start", "start roles"}, {"stop", "stop roles"}, {"maintenance on", "block changes to apps"},
		{"maintenance off", "allow changes to apps"}, {"maintenance status", "on or off"},
	}},
	{"Runs and approvals", []HelpLine{
		{"runs", "list the last runs"}, {"run", "show one run"}, {"output", "what a run printed"}, {"approvals", "requests that are waiting"},
		{"plan", "what a command would do"}, {"cancel", "stop or withdraw a run"}, {"retry", "request a run again"},
		{"acknowledge", "accept an unknown outcome"}, {"audit", "who requested and approved"},
	}},
	{"Schedules", []HelpLine{
		{"schedule list", "last and next runs"}, {"schedule run", "run a schedule now"}, {"schedule pause", "pause a schedule"},
		{"schedule resume", "resume a schedule"}, {"freeze", "allow no changes until a time"}, {"unfreeze", "end a freeze"},
	}},
	{"Set up nodes", []HelpLine{
		{"role add", "add roles to a node"}, {"role remove", "remove roles from a node"}, {"ssh setup", "let the core reach all nodes"},
		{"storage prepare", "format and mount a volume"}, {"relocate services", "move service data"},
		{"relocate droplets", "move app droplets"}, {"relocate containers", "move DEA containers"},
		{"quota status", "whether quotas are on"}, {"quota enable", "turn quotas on"}, {"monitor status", "which agents are running"},
		{"monitor newrelic install", "install the agent"}, {"monitor nagios", "print a Nagios config"},
	}},
	{"Help", []HelpLine{{"help", "explain a command"}, {"whoami", "what you may do"}}},
}

// Overview returns the commands of a catalogue in groups. Procedures come last, with their summaries.
func Overview(c Catalogue) (groups []HelpGroup) {
	rest := slices.Clone(c)
	for _, g := range helpGroups {
		group := HelpGroup{Title: g.Title}
		for _, line := range g.Commands {
			i := slices.IndexFunc(rest, func(op Operation) bool { return op.Name == line.Name && op.Family != familyProcedures })
			if i < 0 {
				continue
			}
			if alias := rest[i].Alias; alias != "" {
				line.Does += " (or: " + alias + ")"
			}
			group.Commands, rest = append(group.Commands, line), slices.Delete(rest, i, i+1)
		}
		groups = append(groups, group)
	}
	own := HelpGroup{Title: "Your team's procedures"}
	for _, op := range rest {
		own.Commands = append(own.Commands, HelpLine{op.Name, op.Summary})
	}
	return slices.DeleteFunc(append(groups, own), func(g HelpGroup) bool { return len(g.Commands) == 0 })
}

// overview returns the groups of commands as plain text.
func overview(c Catalogue) string {
	var b strings.Builder
	for _, g := range Overview(c) {
		width := 0
		for _, line := range g.Commands {
			width = max(width, len(line.Name))
		}
		b.WriteString(g.Title + "\n")
		for _, line := range g.Commands {
			fmt.Fprintf(&b, "  %-*s  %s\n", width, line.Name, line.Does)
		}
		b.WriteString("\n")
	}
	return b.String() + "help COMMAND shows details. @cluster chooses the cluster.\n--reason \"…\" adds a reason.\n"
}
