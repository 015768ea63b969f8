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
	own := HelpGroup{Title: "Your team's procedures"}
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
