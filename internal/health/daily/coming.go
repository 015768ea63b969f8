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

// nextLines names the first events that will start, up to a limit.
func (d Report) nextLines(limit int) (lines []model.Line) {
	starting := slices.DeleteFunc(report.Fold(report.Starting(d.comingOnce())), func(e report.Folded) bool {
		return e.Schedule != "" && e.At.Sub(d.To) > ComingWithin
	})
	for i, e := range starting[:min(len(starting), limit)] {
		text := "Next: "
		if i > 0 {
			text = "Then: "
		}

		switch {
		case e.Command == "":
			text += e.What
		case e.Clusters == nil && e.Cluster != "" && len(d.Clusters) > 1:
			text += e.Command + " @" + e.Cluster
		default:
			text += e.Command + e.Where()
		}

		line := model.Line{At: e.At, Text: text + ", " + shortTime(e.At, d.now())}
		if e.InQueue {
			line = model.Line{Text: text + ", in the queue"}
		}
		if e.Asks {
			line.Text += " (will need approval)"
		}

		lines = append(lines, line)
	}

	return lines
}

// comingOnce returns the events without the time of a schedule whose approved run is among them.
func (d Report) comingOnce() []report.Event {
	return slices.DeleteFunc(slices.Clone(d.Coming), func(e report.Event) bool {
		requester := runs.Principal{Source: runs.FromSchedule, ID: e.Schedule}.Name()
		return slices.ContainsFunc(d.Coming, func(run report.Event) bool {
			return run.By == requester && run.Cluster == e.Cluster && run.At.Equal(e.At)
		})
	})
}

// skippedLines names the events that won't start, in one line for each reason.
func (d Report) skippedLines() (lines []model.Line) {
	var reasons []string
	names := map[string][]string{}
	for _, e := range report.Fold(d.Coming) {
		if why := e.ShortReason(); why != "" {
			if names[why] == nil {
				reasons = append(reasons, why)
			}
			names[why] = append(names[why], cmp.Or(e.Schedule, e.What)+e.Where())
		}
	}

	more := 0
	for i, why := range reasons {
		if i >= maxReasons {
			more += len(names[why])
			continue
		}
		which := prose.FirstNames(names[why], len(names[why]), report.MaxNames, ", ")
		lines = append(lines, model.Line{Text: fmt.Sprintf("Won't start: %s (%s)", which, why)})
	}

	if more > 0 {
		lines = append(lines, model.Line{Text: fmt.Sprintf("The details have %d more that won't start.", more)})
	}
	return lines
}

// comingText returns a line of the details for each event.
func (d Report) comingText() (lines []string) {
	zone := d.now().Location()
	reasons := report.Reasons{}
	for _, e := range report.Fold(d.comingOnce()) {
		at := e.At.In(zone).Format("Mon 15:04 MST")
		switch {
		case e.InQueue:
			at = "in the queue"
		case e.At.Sub(d.To) > 6*ComingWithin: // The name of the day would be ambiguous.
			at = when.Full(e.At.In(zone))
		}

		line := at + "  " + printed.Printable(e.What, 150) + e.Where()
		if e.Run != "" {
			line += fmt.Sprintf(" (%s, run %s)", printed.Printable(e.By, 40), e.Run)
		}

		if e.Skipped != "" {
			line += " won't start: " + reasons.Of(e.Event)
		} else if e.Asks {
			line += " will need approval"
		}

		if !e.Resumes.IsZero() {
			line += ". Next run: " + when.Full(e.Resumes.In(zone))
		}

		lines = append(lines, line)
	}

	return lines
}

// pausedBesides returns the paused schedules that the list of what is coming doesn't name.
func (d Report) pausedBesides() []string {
	return slices.DeleteFunc(slices.Clone(d.Slots.Paused), func(name string) bool {
		return slices.ContainsFunc(d.Coming, func(e report.Event) bool { return e.Schedule == name || e.Schedule+" @"+e.Cluster == name })
	})
}
