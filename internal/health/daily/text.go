package daily

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// maxListedUpdates limits the characters that the details spend on the names of a cluster's updates.
const maxListedUpdates = 1000

// detailsWriter collects the lines of the report's details.
type detailsWriter struct{ text strings.Builder }

// line formats one line, and adds it.
func (w *detailsWriter) line(format string, args ...any) {
	fmt.Fprintf(&w.text, format+"\n", args...)
}

// Text returns the details of the report, with the worst clusters first.
func (d Report) Text() string {
	var w detailsWriter
	for _, c := range d.judged() {
		w.writeCluster(c, d.now())
	}
	w.writeRuns(d)
	w.writeSchedules(d)
	w.writeComing(d)

	w.line("")
	if d.Snapshot != "" {
		w.line("Snapshot of alsbot's store: %s", d.Snapshot)
	}
	w.line("Audit log: %s", d.Audit)
	return w.text.String()
}

// writeCluster writes a cluster's line, followed by its problems, its notes, its security updates, and the kato commands of others.
func (w *detailsWriter) writeCluster(c judgedDay, now time.Time) {
	w.line("%s", c.details(now))
	for _, p := range c.problems {
		advice := ""
		if !strings.HasSuffix(p.Text, string(p.Next)) { // A text that ends with "in run ID" doesn't repeat that command.
			advice = ": " + string(p.Next)
		}
		w.line("  %s %s%s", p.Level.Icon(), p.Text, advice)
		if p.ByHand != "" {
			w.line("    %s", p.ByHand)
		}
	}

	for _, note := range c.list.Plain() {
		w.line("  %s", note)
	}
	for _, sentence := range c.Coverage.Sentences() {
		w.line("  %s", sentence)
	}

	if names, _ := c.waiting(); c.IsHosts() && len(names) > 0 {
		w.line("  security updates: %s", printed.Printable(prose.JoinAll(names), maxListedUpdates))
	}
	w.writeImages(c)

	for _, action := range c.Others {
		node := cmp.Or(printed.Printable(action.Node, 45), "a node")
		w.line("  run by others: %s on %s, %s %s", printed.Quotation(action.Command, 100), node,
			printed.Printable(action.Status, 40), printed.Printable(action.When, 40))
	}
}

// writeRuns lists the day's runs in the report's details, and the runs that still repeat an earlier warning (d.Lasting).
// It only counts the successful runs with which alsbot copied or pruned backups by itself.
func (w *detailsWriter) writeRuns(d Report) {
	w.line("\nLast %.0f h: %s, %s", d.To.Sub(d.From).Hours(), prose.Count(len(d.Runs), "run"), prose.Count(d.Reads, "check"))

	housekeepingRuns := 0
	for _, r := range d.Runs {
		isHousekeeping := r.After != "" && r.Effect != model.Restart // Another run triggered this one, and this is no automatic undo.
		if isHousekeeping && r.Good {
			housekeepingRuns++
			continue
		}

		why := ""
		if !r.Good && r.Why != "" {
			why = ": " + strings.TrimSuffix(printed.Printable(r.Why, 150), ".")
		}
		w.line("  %s %s%s (%s, run %s)", printed.Printable(r.Text, 60), r.State, why, printed.Printable(r.By, 40), r.ID)
		for _, result := range r.Updated {
			w.line("    %s: %s", result.Host, printed.Printable(prose.JoinAll(result.Images), maxListedUpdates))
		}
	}

	for _, r := range d.Lasting {
		w.line("  %s still warns: %s (run %s)", printed.Printable(r.Text, 60), printed.Printable(r.Why, maxListedUpdates), r.ID)
	}

	if housekeepingRuns > 0 {
		w.line("  %s of alsbot's own copied or pruned backups", prose.Count(housekeepingRuns, "run"))
	}
}

// writeSchedules writes the outcomes of the day's scheduled times, and names the paused schedules.
func (w *detailsWriter) writeSchedules(d Report) {
	if d.Slots.Came > 0 {
		w.line("  %s", d.Slots.words())
	}
	if paused := d.unlistedPausedSchedules(); len(paused) > 0 {
		w.line("  Paused: %s", strings.Join(paused, ", "))
	}
}

// writeComing lists the requests that wait for approval, and the coming events.
func (w *detailsWriter) writeComing(d Report) {
	if len(d.Waiting)+len(d.Coming) > 0 {
		w.line("\nComing up")
	}
	for _, r := range d.Waiting {
		w.line("  needs approval: %s (%s, run %s)", printed.Printable(r.Text, 60), printed.Printable(r.By, 40), r.ID)
	}
	for _, event := range d.comingText() {
		w.line("  %s", event)
	}
}

// words says what became of the day's scheduled runs, as in "5 scheduled runs due: 4 ran, 1 missed (nightly)".
// The numbers add up to s.Came, the number of runs that were due.
func (s Slots) words() string {
	outcomes := []struct {
		count int
		word  string
	}{
		{s.Ran, "ran"},
		{s.Idle, "not started"},
		{s.Skipped, "skipped"},
		{s.Came - s.Ran - s.Idle - s.Skipped - s.Missed, "not recorded"},
		{s.Missed, "missed"},
	}

	var parts []string
	for _, outcome := range outcomes {
		if outcome.count != 0 {
			parts = append(parts, fmt.Sprintf("%d %s", outcome.count, outcome.word))
		}
	}

	missed := ""
	if len(s.Misses) > 0 {
		missed = " (" + strings.Join(s.Misses, ", ") + ")"
	}
	return prose.Count(s.Came, "scheduled run") + " due: " + strings.Join(parts, ", ") + missed
}
