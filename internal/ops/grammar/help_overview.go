package grammar

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model"
)

// HelpGroup is the commands for one kind of work.
type HelpGroup struct {
	Title    string
	Commands []HelpLine
}

// HelpLine is a command, and what it does in a few words.
type HelpLine struct{ Name, Does string }

// topics contains the headings of the overview in their order: the most frequent work comes first.
var topics = []model.Topic{
	model.TopicCheck, model.TopicPatch, model.TopicBackup, model.TopicStartStop,
	model.TopicRuns, model.TopicSchedules, model.TopicSetup, model.TopicHelp,
}

// Overview returns the commands of a catalogue for the help, grouped by topic. The procedures that the team defined in the config have no
// topic, and come last with their summaries. Empty groups are left out.
func Overview(c model.Catalogue) (groups []HelpGroup) {
	ranked := slices.Clone(c)
	slices.SortStableFunc(ranked, func(a, b model.Operation) int { return cmp.Compare(a.Listing.Rank, b.Listing.Rank) })

	for _, topic := range topics {
		group := HelpGroup{Title: string(topic)}
		for _, op := range ranked {
			if op.Listing.Topic == topic {
				group.Commands = append(group.Commands, helpLine(op))
			}
		}
		groups = append(groups, group)
	}

	procedures := HelpGroup{Title: proceduresTitle}
	for _, op := range c {
		if !slices.Contains(topics, op.Listing.Topic) {
			procedures.Commands = append(procedures.Commands, HelpLine{op.Name, op.Summary})
		}
	}

	groups = append(groups, procedures)
	return slices.DeleteFunc(groups, func(g HelpGroup) bool { return len(g.Commands) == 0 })
}

// helpLine returns an operation's line in the overview, which mentions its alias if it has one.
func helpLine(op model.Operation) HelpLine {
	if op.Alias != "" {
		return HelpLine{op.Name, op.Listing.Text + " (or: " + op.Alias + ")"}
	}
	return HelpLine{op.Name, op.Listing.Text}
}

// overview returns the groups of commands as plain text.
func overview(c model.Catalogue) string {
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

	return b.String() + "Type help COMMAND for details.\n" +
		"Add @cluster to choose a cluster, or @group or @all for several.\n" +
		"Type clusters to list the clusters and groups.\n" +
		"Add --reason \"…\" to give a reason.\n"
}

// TopicAll is the topic of help that lists all commands.
const TopicAll = "all"

// AsksForAll reports whether a help topic asks for all commands. If a procedure is called "all", the topic means that procedure.
func AsksForAll(c model.Catalogue, topic string) bool {
	_, isTaken := c.Find(TopicAll)
	return strings.EqualFold(topic, TopicAll) && !isTaken
}

// everyDay contains the most used commands, each in its form for ALS and for plain hosts. A form without a name doesn't exist.
var everyDay = []struct{ onALS, onHosts HelpLine }{
	{HelpLine{"status", "which roles are running"}, HelpLine{"status", "how the hosts are"}},
	{HelpLine{"problems", "what needs you"}, HelpLine{"problems", "what needs you"}},
	{HelpLine{"patch status", "which patches wait"}, HelpLine{"os status", "which updates wait"}},
	{HelpLine{"patch install", "install them"}, HelpLine{"os patch", "install the security updates"}},
	{HelpLine{"backup", "take a backup now"}, HelpLine{"backup", "take a backup now"}},
	{HelpLine{"backups", "list the backups"}, HelpLine{"backups", "list the backups"}},
	{HelpLine{}, HelpLine{"find", "find a file and its versions in the backups"}},
	{HelpLine{"restore", "restore the cluster from one"}, HelpLine{"restore", "get a file or a database back"}},
	{HelpLine{"logs", "read a log"}, HelpLine{"logs", "read the log of a service"}},
	{HelpLine{"restart", "restart roles"}, HelpLine{"restart", "restart a service"}},
	{HelpLine{"runs", "what has run, and what waits"}, HelpLine{"runs", "what has run, and what waits"}},
}

// EveryDay returns the short help: a group without a title, with those of the most used commands that the catalogue contains,
// and then a group with the catalogue's procedures, if there are any.
func EveryDay(c model.Catalogue) []HelpGroup {
	var mostUsed HelpGroup
	for _, forms := range everyDay {
		line := forms.onALS
		if c.IsForHosts() {
			line = forms.onHosts
		}

		if line.Name == "" {
			continue
		}

		p := parser{catalogue: c}
		op, _, err := p.findOperation(asWords(line.Name))
		if err == nil && op.Definition == "" { // A procedure of that name is listed with the procedures.
			mostUsed.Commands = append(mostUsed.Commands, line)
		}
	}

	groups := []HelpGroup{mostUsed}
	for _, group := range Overview(c) {
		if group.Title == proceduresTitle {
			groups = append(groups, group)
		}
	}

	return groups
}

const proceduresTitle = "Your team's procedures"
