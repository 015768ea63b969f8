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

// topics has the headings of the overview in their order: the most frequent work comes first.
var topics = []model.Topic{
	model.TopicCheck, model.TopicPatch, model.TopicBackup, model.TopicStartStop,
	model.TopicRuns, model.TopicSchedules, model.TopicSetup, model.TopicHelp,
}

// Overview returns the commands of a catalogue in groups. Procedures come last, with their summaries.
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

	own := HelpGroup{Title: ownTitle}
	for _, op := range c {
		if !slices.Contains(topics, op.Listing.Topic) {
			own.Commands = append(own.Commands, HelpLine{op.Name, op.Summary})
		}
	}

	return slices.DeleteFunc(append(groups, own), func(g HelpGroup) bool { return len(g.Commands) == 0 })
}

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

// AsksForAll reports whether a topic is TopicAll. A procedure with that name wins.
func AsksForAll(c model.Catalogue, topic string) bool {
	_, isTaken := c.Find(TopicAll)
	return strings.EqualFold(topic, TopicAll) && !isTaken
}

// everyDay has the ten commands that people use, as ALS and as plain hosts have them.
var everyDay = []struct{ onALS, onHosts HelpLine }{
	{HelpLine{"status", "which roles are running"}, HelpLine{"status", "how the hosts are"}},
	{HelpLine{"problems", "what needs you"}, HelpLine{"problems", "what needs you"}},
	{HelpLine{"patch status", "which patches wait"}, HelpLine{"os status", "which updates wait"}},
	{HelpLine{"patch install", "install them"}, HelpLine{"os patch", "install the security updates"}},
	{HelpLine{"backup", "take a backup now"}, HelpLine{"backup", "take a backup now"}},
	{HelpLine{"backups", "list the backups"}, HelpLine{"backups", "list the backups"}},
	{HelpLine{"restore", "restore the cluster from one"}, HelpLine{"restore", "get a file or a database back"}},
	{HelpLine{"logs", "read a log"}, HelpLine{"logs", "read the log of a service"}},
	{HelpLine{"restart", "restart roles"}, HelpLine{"restart", "restart a service"}},
	{HelpLine{"runs", "what has run, and what waits"}, HelpLine{"runs", "what has run, and what waits"}},
}

// EveryDay returns those of the ten most used commands that a catalogue has, and then its procedures.
func EveryDay(c model.Catalogue) []HelpGroup {
	var most HelpGroup
	for _, both := range everyDay {
		line := both.onALS
		if c.IsForHosts() {
			line = both.onHosts
		}
		if op, _, err := (&parser{catalogue: c}).operation(asWords(line.Name)); err == nil && op.Definition == "" {
			most.Commands = append(most.Commands, line)
		}
	}

	return append([]HelpGroup{most}, slices.DeleteFunc(Overview(c), func(g HelpGroup) bool { return g.Title != ownTitle })...)
}

const ownTitle = "Your team's procedures"
