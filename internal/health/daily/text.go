package daily

import (
	"cmp"
	"fmt"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// maxListedUpdates is how many characters the details have for the names of a cluster's updates.
const maxListedUpdates = 1000

// Text returns the details of the report, with the worst clusters first.
func (d Report) Text() string {
	var b strings.Builder
	say := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	for _, c := range d.judged() {
		say("%s", c.details(d.now()))
		for _, w := range c.problems {
			advice := ""
			if !strings.HasSuffix(w.Text, string(w.Next)) { // A text that ends with "in run ID" doesn't repeat that command.
				advice = ": " + string(w.Next)
			}
			say("  %s %s%s", w.Level.Icon(), w.Text, advice)
			if w.ByHand != "" {
				say("    %s", w.ByHand)
			}
		}

		for _, line := range c.list.Plain() {
			say("  %s", line)
		}

		for _, sentence := range c.Coverage.Sentences() {
			say("  %s", sentence)
		}

		if names, _ := c.waiting(); c.IsHosts() && len(names) > 0 {
			say("  security updates: %s", printed.Printable(prose.JoinAll(names), maxListedUpdates))
		}

		for _, a := range c.Others {
			say("  run by others: %s on %s, %s %s", printed.Quotation(a.Command, 100), cmp.Or(printed.Printable(a.Node, 45), "a node"),
				printed.Printable(a.Status, 40), printed.Printable(a.When, 40))
		}
	}

	say("\nLast %.0f h: %s, %s", d.To.Sub(d.From).Hours(), prose.Count(len(d.Runs), "run"), prose.Count(d.Reads, "check"))
	routine := 0
	for _, r := range d.Runs {
		if r.After != "" && r.Good && r.Effect != model.Restart { // An automatic undo also follows another run.
			routine++
			continue
		}
		why := ""
		if !r.Good && r.Why != "" {
			why = ": " + strings.TrimSuffix(printed.Printable(r.Why, 150), ".")
		}
		say("  %s %s%s (%s, run %s)", printed.Printable(r.Text, 60), r.State, why, printed.Printable(r.By, 40), r.ID)
	}

	for _, r := range d.Lasting {
		say("  %s still warns: %s (run %s)", printed.Printable(r.Text, 60), printed.Printable(r.Why, maxListedUpdates), r.ID)
	}

	if routine > 0 {
		say("  %s of alsbot's own copied or pruned backups", prose.Count(routine, "run"))
	}
	if d.Slots.Came > 0 {
		say("  %s", d.Slots.words())
	}
	if paused := d.pausedBesides(); len(paused) > 0 {
		say("  Paused: %s", strings.Join(paused, ", "))
	}
	if len(d.Waiting)+len(d.Coming) > 0 {
		say("\nComing up")
	}

	for _, r := range d.Waiting {
		say("  needs approval: %s (%s, run %s)", printed.Printable(r.Text, 60), printed.Printable(r.By, 40), r.ID)
	}

	for _, line := range d.comingText() {
		say("  %s", line)
	}

	say("")
	if d.Snapshot != "" {
		say("Snapshot of alsbot's store: %s", d.Snapshot)
	}

	say("Audit log: %s", d.Audit)
	return b.String()
}

// words lists the outcomes of the scheduled times. The numbers add up to Came.
func (s Slots) words() string {
	var parts []string
	for _, one := range []struct {
		n    int
		word string
	}{{s.Ran, "ran"}, {s.Idle, "not started"}, {s.Skipped, "skipped"}, {s.Came - s.Ran - s.Idle - s.Skipped - s.Missed, "not recorded"},
		{s.Missed, "missed"}} {
		if one.n != 0 {
			parts = append(parts, fmt.Sprintf("%d %s", one.n, one.word))
		}
	}

	missed := ""
	if len(s.Misses) > 0 {
		missed = " (" + strings.Join(s.Misses, ", ") + ")"
	}
	return prose.Count(s.Came, "scheduled run") + " due: " + strings.Join(parts, ", ") + missed
}
