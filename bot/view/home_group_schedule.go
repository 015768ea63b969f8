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

// addGroupSchedule adds the Home tab's entry for a schedule on a group of clusters. first is its next event on one of them. Clusters share
// a line if the same will happen on them: it is paused, it won't start, or it runs at the same time. The buttons act on all of them.
func addGroupSchedule(card *card, home reply.Home, first report.Event, reasons report.Reasons) {
	var events []report.Event // one for each cluster of the group
	for _, event := range home.Coming {
		if event.Schedule == first.Schedule {
			events = append(events, event)
		}
	}

	command := first.Command + " @" + first.Group
	line := []span{card.bold(first.Schedule), card.text(": "), card.code(phrase.Shorten(command, maxListEntry))}
	parts := report.Fold(events)
	for _, part := range parts[:min(len(parts), maxScheduleParts)] {
		line = append(line, card.text("\n"+report.NameClusters(part.Clusters)))
		switch {
		case part.Paused:
			line = append(line, card.text(": "+part.Skipped))
		case part.Skipped != "":
			line = append(line, card.text(": planned for "), date(part.At))
			line = append(line, skipReason(card, part.Event, reasons)...)
		default:
			line = append(line, card.text(": next run "), date(part.At))
		}
	}

	card.line(line...)
	addOmitted(card, len(parts)-maxScheduleParts, "line", seeSchedules)
	addGroupScheduleButtons(card, home, first.Schedule, command, events)
}

// addGroupScheduleButtons adds the buttons of a schedule on a group, given its name, its command and its event on each cluster. Only a
// person who may operate all those clusters gets buttons. A schedule that is paused on some clusters has both Pause and Resume.
func addGroupScheduleButtons(card *card, home reply.Home, name, command string, events []report.Event) {
	var anyActive, anyPaused bool
	for _, event := range events {
		if !slices.Contains(home.Roles[event.Cluster], reply.Operator) {
			return
		}
		if event.Paused {
			anyPaused = true
		} else {
			anyActive = true
		}
	}

	// A freeze may forbid the command on some of the clusters.
	mayRunSomewhere := slices.ContainsFunc(home.Schedules, func(s reply.NextRun) bool {
		return s.Name == name && !home.Forbidden[s.Command]
	})

	value := action.NoRun + " " + name
	var buttons []slack.BlockElement
	if mayRunSomewhere {
		buttons = append(buttons, button(action.RunNow, value+" "+action.CommandDigest(command), buttonRunSchedule, false))
	}
	if anyActive {
		buttons = append(buttons, button(action.Pause, value, buttonPause, false))
	}
	if anyPaused {
		buttons = append(buttons, button(action.Resume, value, buttonResume, false))
	}

	card.add(slack.NewActionBlock("schedule-"+name, buttons...))
}
