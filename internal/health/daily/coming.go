package daily

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/when"
)

// ComingWithin is how far a daily report looks ahead for schedules and windows.
const ComingWithin = 24 * time.Hour

const maxReasons = 2 // A message has at most this many lines of skipped events.

// nextLines returns the daily report's lines about what starts next, such as "Next: os patch @prod, Tue 03:00", but at most limit lines.
// An event is a waiting run, a schedule's next time, or a maintenance window. Schedules that are more than ComingWithin away are omitted.
func (d Report) nextLines(limit int) (lines []model.Line) {
	starting := report.Fold(report.Starting(d.comingOnce()))
	starting = slices.DeleteFunc(starting, func(event report.Folded) bool {
		return event.Schedule != "" && event.At.Sub(d.To) > ComingWithin
	})

	for i, event := range starting[:min(len(starting), limit)] {
		text := "Next: "
		if i > 0 {
			text = "Then: "
		}

		isOnOneCluster := event.Clusters == nil && event.Cluster != ""
		switch {
		// Only the event of a schedule has a command.
		case event.Command == "":
			text += event.What
		case isOnOneCluster && len(d.Clusters) > 1:
			text += event.Command + " @" + event.Cluster
		default:
			text += event.Command + event.Where()
		}

		line := model.Line{At: event.At, Text: text + ", " + shortTime(event.At, d.now())}
		if event.InQueue {
			line = model.Line{Text: text + ", in the queue"}
		}
		if event.Asks {
			line.Text += " (will need approval)"
		}

		lines = append(lines, line)
	}

	return lines
}

// comingOnce returns the coming events without duplicates. If a schedule's run is approved in advance, d.Coming contains
// both the run and the schedule's time. Only the run is kept.
func (d Report) comingOnce() (events []report.Event) {
	for _, event := range d.Coming {
		requester := runs.Principal{Source: runs.FromSchedule, ID: event.Schedule}.Name()
		isItsRun := func(run report.Event) bool {
			return run.By == requester && run.Cluster == event.Cluster && run.At.Equal(event.At)
		}
		if !slices.ContainsFunc(d.Coming, isItsRun) {
			events = append(events, event)
		}
	}
	return events
}

// skippedLines names the coming runs that won't start, in one line for each reason, such as "Won't start: nightly (@prod is frozen)".
// After maxReasons lines, it only counts them.
func (d Report) skippedLines() (lines []model.Line) {
	var reasons []string
	namesByReason := map[string][]string{}
	for _, event := range report.Fold(d.Coming) {
		if reason := event.ShortReason(); reason != "" {
			if namesByReason[reason] == nil {
				reasons = append(reasons, reason)
			}
			namesByReason[reason] = append(namesByReason[reason], cmp.Or(event.Schedule, event.What)+event.Where())
		}
	}

	more := 0
	for i, reason := range reasons {
		if i >= maxReasons {
			more += len(namesByReason[reason])
			continue
		}
		names := prose.FirstNames(namesByReason[reason], len(namesByReason[reason]), report.MaxNames, ", ")
		lines = append(lines, model.Line{Text: fmt.Sprintf("Won't start: %s (%s)", names, reason)})
	}

	if more > 0 {
		lines = append(lines, model.Line{Text: fmt.Sprintf("The details have %d more that won't start.", more)})
	}
	return lines
}

// comingText returns a line of the report's details for each coming event: a waiting run, a schedule's next time, or a maintenance window.
func (d Report) comingText() (lines []string) {
	zone := d.now().Location()
	reasons := report.Reasons{}
	for _, event := range report.Fold(d.comingOnce()) {
		at := event.At.In(zone).Format("Mon 15:04 MST")
		switch {
		case event.InQueue:
			at = "in the queue"
		case event.At.Sub(d.To) > 6*ComingWithin: // The name of the day would be ambiguous.
			at = when.Full(event.At.In(zone))
		}

		line := at + "  " + printed.Printable(event.What, 150) + event.Where()
		// The run already exists, and waits.
		if event.Run != "" {
			line += fmt.Sprintf(" (%s, run %s)", printed.Printable(event.By, 40), event.Run)
		}

		if event.Skipped != "" {
			line += " won't start: " + reasons.Of(event.Event)
		} else if event.Asks {
			line += " will need approval"
		}

		if !event.Resumes.IsZero() {
			line += ". Next run: " + when.Full(event.Resumes.In(zone))
		}

		lines = append(lines, line)
	}

	return lines
}

// unlistedPausedSchedules returns the paused schedules that the report doesn't already list under "Coming up".
func (d Report) unlistedPausedSchedules() (paused []string) {
	for _, name := range d.Slots.Paused {
		isOfSchedule := func(event report.Event) bool {
			return event.Schedule == name || event.Schedule+" @"+event.Cluster == name
		}
		if !slices.ContainsFunc(d.Coming, isOfSchedule) {
			paused = append(paused, name)
		}
	}
	return paused
}
