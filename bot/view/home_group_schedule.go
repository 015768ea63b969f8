package view

import (
	"slices"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/phrase"
	"alsbot/internal/health/report"
	"alsbot/jobs/reply"
)

// maxScheduleParts is how many lines a schedule on a group has at most below its name.
const maxScheduleParts = 4

// addGroupSchedule adds a schedule on a group, given the event of one of its clusters. Clusters share a line if the same will happen
// on them. The buttons act on all of them.
func addGroupSchedule(card *card, h reply.Home, first report.Event, reasons report.Reasons) {
	members := slices.DeleteFunc(slices.Clone(h.Coming), func(e report.Event) bool { return e.Schedule != first.Schedule })
	command := first.Command + " @" + first.Group
	line := []span{card.bold(first.Schedule), card.text(": "), card.code(phrase.Shorten(command, maxListEntry))}
	parts := report.Fold(members)

	for _, part := range parts[:min(len(parts), maxScheduleParts)] {
		line = append(line, card.text("\n"+report.NameClusters(part.Clusters)))
		switch {
		case part.Paused:
			line = append(line, card.text(": "+part.Skipped))
		case part.Skipped != "":
			line = slices.Concat(line, []span{card.text(": planned for "), date(part.At)}, skipReason(card, part.Event, reasons))
		default:
			line = append(line, card.text(": next run "), date(part.At))
		}
	}

	card.line(line...)
	addOmitted(card, len(parts)-maxScheduleParts, "line", seeSchedules)
	if slices.ContainsFunc(members, func(e report.Event) bool { return !slices.Contains(h.Roles[e.Cluster], reply.Operator) }) {
		return
	}

	value := action.NoRun + " " + first.Schedule
	var buttons []slack.BlockElement
	if slices.ContainsFunc(h.Schedules, func(s reply.NextRun) bool { return s.Name == first.Schedule && !h.Forbidden[s.Command] }) {
		buttons = append(buttons, button(action.RunNow, value+" "+action.CommandDigest(command), buttonRunSchedule, false))
	}
	if slices.ContainsFunc(members, func(e report.Event) bool { return !e.Paused }) {
		buttons = append(buttons, button(action.Pause, value, buttonPause, false))
	}
	if slices.ContainsFunc(members, func(e report.Event) bool { return e.Paused }) {
		buttons = append(buttons, button(action.Resume, value, buttonResume, false))
	}

	card.add(slack.NewActionBlock("schedule-"+first.Schedule, buttons...))
}
