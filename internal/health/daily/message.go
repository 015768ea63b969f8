package daily

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file lays the daily report out as a message: a title, a section for each cluster, and what comes next.

const (
	// Up to fewClusters, each cluster has its own section, and the message has one screen of a phone. With more, it has two.
	fewClusters = 5

	// A phone's screen of 390 by 700 px has this much room, besides the sender, the small print and the link to the thread.
	screenPixels, phoneColumns                            = 585, 37
	rowPixels, paragraphPixels, buttonPixels, chartPixels = 22, 6, 42, 270
)

// layout says how much a message shows.
type layout struct {
	problems int // problems limits a cluster's lines of further problems.
	buttons  int // buttons limits the clusters that get a button.
	names    int // names limits the patches that a line names.
	events   int // events limits the coming starts that the message names.
	// urgency adds how long a fix has waited, and how many patches are urgent.
	urgency bool
	// extras adds the size and the copies of a good backup, and the hosts that lack updates.
	extras bool
}

// layouts go from the longest to the shortest, and a message takes the first that fits on a phone. The details leave nothing out.
var layouts = []layout{
	{problems: 4, buttons: model.MaxOffers, names: report.MaxNames, events: 2, urgency: true, extras: true},
	{problems: 1, buttons: model.MaxOffers, names: report.MaxNames, events: 2, urgency: true, extras: true},
	{problems: 1, buttons: model.MaxOffers, names: report.MaxNames, events: 1, urgency: true},
	{problems: 1, buttons: 1, names: report.MaxNames, events: 1, urgency: true},
	{buttons: 1, names: report.MaxNames, events: 1, urgency: true},
	{buttons: 1, names: report.MaxNames, events: 1},
	{buttons: 1, names: 1, events: 1},
	{buttons: 1, names: 1},
}

// Verdict writes the report as a message. Its summary has the title and the worst problem, for a notification. Text has the details.
func (d Report) Verdict() model.Verdict {
	clusters := d.judged()
	title := d.title(clusters)
	v := model.Verdict{Outcome: model.Succeeded, Summary: title + ".", Table: d.table()}
	warns := func(c judgedDay) bool { return report.NeedSomebody(c.problems) || c.hasUnknowns() }
	v.Concern = slices.ContainsFunc(clusters, warns) || len(d.setbacks(clusters).open) > 0
	v.Report = prose.Table(v.Table)

	space := screenPixels
	if len(clusters) > fewClusters {
		space *= 2
	}
	for _, l := range layouts {
		if v.Lines = d.lines(title, clusters, l, space); pixels(v.Lines) <= space {
			break
		}
	}
	if i := slices.IndexFunc(v.Lines, func(l model.Line) bool { return l.Wrong }); i >= 0 {
		v.Summary += " " + strings.TrimSuffix(v.Lines[i].Text, ".") + "."
	}
	var todo []model.Typed
	for _, line := range v.Lines {
		if line.Do != "" {
			todo = append(todo, line.Do)
		}
	}
	if len(todo) > 0 {
		v.Next = model.Offer("Begin with %s.", todo...)
	}
	charts := d.charts()
	v.Charts = charts[:min(len(charts), max(space-pixels(v.Lines), 0)/chartPixels)]
	return v
}

// title names the day, and says how many clusters need somebody.
func (d Report) title(clusters []judgedDay) string {
	needy := 0
	for _, c := range clusters {
		if report.NeedSomebody(c.problems) {
			needy++
		}
	}

	result := fmt.Sprintf("%d of %d clusters need you", needy, len(clusters))
	switch {
	case needy == 0 && d.Own != "":
		result = "alsbot itself needs you"
	case needy == 0 && len(d.setbacks(clusters).open) > 0:
		result = "not everything ran as planned"
	case needy == 0 && slices.ContainsFunc(clusters, judgedDay.hasUnknowns):
		result = "not everything could be checked"
	case needy == 0 && (len(fineOf(clusters)) < len(clusters) || slices.ContainsFunc(clusters, judgedDay.isMuted) ||
		len(d.OwnList.At(problem.Known).All) > 0):
		result = "nothing needs you"
	case needy == 0:
		result = "all is well"
	case len(clusters) == 1:
		result = "1 cluster needs you"
	case needy == 1:
		result = fmt.Sprintf("1 of %d clusters needs you", len(clusters))
	}

	return "Daily report, " + d.now().Format("Mon 2 Jan") + ": " + result
}

// lines returns the whole message in one layout.
func (d Report) lines(title string, clusters []judgedDay, l layout, space int) []model.Line {
	lines := []model.Line{{Text: title, Head: title, Opens: true}}
	w := sectionWriter{layout: l, now: d.now(), commonFreeze: commonFreeze(clusters)}
	closing := d.closingLines(w, clusters)

	var fine, rest []judgedDay
	if len(clusters) > fewClusters {
		hasNews := func(c judgedDay) bool { return w.hasProblem(c) || len(c.list.Plain()) > 0 }
		fine = slices.DeleteFunc(slices.Clone(clusters), hasNews)
		clusters = slices.DeleteFunc(slices.Clone(clusters), func(c judgedDay) bool { return !hasNews(c) })
	}
	const sharedPixels = 2 * (paragraphPixels + 6*rowPixels) // This is room for the two sections that clusters may share.
	for i, c := range clusters {
		section := w.section(c)
		if i >= fewClusters && pixels(lines)+pixels(section)+sharedPixels+pixels(closing) > space {
			rest = clusters[i:]
			break
		}
		lines = append(lines, section...)
	}
	return slices.Concat(lines, w.shared(rest), w.shared(fine), closing)
}

// closingLines says what else has happened, and what comes next. They get a button only if all clusters are fine.
func (d Report) closingLines(w sectionWriter, clusters []judgedDay) (lines []model.Line) {
	areFine := len(fineOf(clusters)) == len(clusters)
	say := func(format string, args ...any) {
		lines = append(lines, model.Line{Text: fmt.Sprintf(format, args...)})
	}
	s := d.setbacks(clusters)
	if len(s.open) > 0 {
		lines = append(lines, model.Line{Icon: model.IconWarn, Text: strings.Join(s.open, ". "), Wrong: true})
		if areFine {
			lines[0].Do = s.do
		}
	}

	if len(s.settled) > 0 && areFine {
		say("%s. That needs nothing more.", strings.Join(s.settled, ". "))
	}

	for _, line := range d.OwnList.Plain() {
		say("%s.", line)
	}

	if i := slices.IndexFunc(d.Runs, func(r report.Run) bool { return r.OwnReboot != "" }); i >= 0 {
		say("%s", d.Runs[i].OwnReboot)
	}
	if d.Late > time.Minute {
		say("This report is %s late.", prose.Duration(d.Late))
	}
	if !w.commonFreeze.IsZero() {
		say("All clusters are frozen until %s.", shortTime(w.commonFreeze, d.now()))
	}

	others := 0
	for _, c := range d.Clusters {
		others += len(c.Others)
	}

	if others > 0 {
		say("Others ran %s of kato.", prose.Count(others, "command"))
	}
	if n := len(d.Waiting); n > 0 {
		say("%s for approval: type `approvals`.", prose.Count(n, "open request"))
	}

	lines = slices.Concat(lines, d.nextLines(w.events), d.skippedLines())
	if len(lines) > 0 {
		lines[0].Opens = true
	}
	return append(lines, model.Line{Text: d.now().Format("MST"), Small: true})
}

// shortTime writes a time in the zone of now, which the message names once. It has the day unless that is today.
func shortTime(t, now time.Time) string {
	t = t.In(now.Location())
	switch {
	case t.Format(time.DateOnly) == now.Format(time.DateOnly):
		return t.Format("15:04")
	case t.Sub(now).Abs() < 3*24*time.Hour: // The name of the day is clear, in the past as in the future.
		return t.Format("Mon 15:04")
	}
	return t.Format("2 Jan 15:04")
}

// atTime is shortTime for the middle of a clause.
func atTime(t, now time.Time) string {
	if t.In(now.Location()).Format(time.DateOnly) == now.Format(time.DateOnly) {
		return "at " + shortTime(t, now)
	}
	return shortTime(t, now)
}

// pixels estimates how high some lines are on a phone, which breaks them after a blank or a hyphen.
func pixels(lines []model.Line) (height int) {
	for _, l := range lines {
		if l.Small {
			continue
		}

		text := strings.ReplaceAll(l.Text, "-", " ")
		if l.Icon != "" {
			text = "... " + text // An icon is about as wide as three letters.
		}
		if l.Opens {
			height += paragraphPixels
		}
		if l.Do != "" {
			height += buttonPixels
		}

		used := phoneColumns
		for word := range strings.FieldsSeq(text) {
			width := utf8.RuneCountInString(word)
			used += 1 + width
			if used > phoneColumns {
				height += rowPixels
				used = width
			}
		}
	}

	return height
}

// charts returns a chart of recent backup sizes for up to two clusters whose last backup has an unusual size.
func (d Report) charts() (out []model.Chart) {
	for _, c := range d.Clusters {
		if last, usual, ok := c.UsualSize(); !ok || !c.IsUnusual(last, usual) || len(out) == 2 {
			continue
		}
		ch := model.Chart{Title: "Backups of @" + c.Name, Unit: "MiB"}
		for _, b := range c.Exports[max(len(c.Exports)-report.UsualOf-1, 0):] {
			ch.Labels = append(ch.Labels, b.At.Format("2 Jan 15:04"))
			ch.Values = append(ch.Values, float64(b.Size>>20))
		}
		out = append(out, ch)
	}

	return out
}
