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
	// Up to fewClusters, each cluster has its own section, and the message may fill one screen of a phone. With more, it may fill two.
	fewClusters = 5

	// A phone's screen of 390 by 700 px has this much free space, besides the sender, the small print and the link to the thread.
	screenPixels = 585
	phoneColumns = 37

	// These are the heights of the parts of a message.
	rowPixels       = 22
	paragraphPixels = 6
	buttonPixels    = 42
	chartPixels     = 270

	// maxCharts limits the charts of one message.
	maxCharts = 2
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

// Verdict returns the report as a message, in the longest layout that fits on a phone. Its summary contains the title and
// the worst problem, for a notification. Report.Text returns the details.
func (d Report) Verdict() model.Verdict {
	clusters := d.judged()
	title := d.title(clusters)
	v := model.Verdict{Outcome: model.Succeeded, Summary: title + ".", Table: d.table()}
	v.Report = prose.Table(v.Table)

	warns := func(c judgedDay) bool { return report.NeedSomebody(c.problems) || c.hasUnknowns() }
	v.Concern = slices.ContainsFunc(clusters, warns) || len(d.setbacks(clusters).open) > 0

	maxPixels := screenPixels
	if len(clusters) > fewClusters {
		maxPixels *= 2
	}
	for _, l := range layouts {
		v.Lines = d.lines(title, clusters, l, maxPixels)
		if pixels(v.Lines) <= maxPixels {
			break
		}
	}

	for _, line := range v.Lines {
		// Wrong marks a line that states a problem. The worst problem comes first.
		if line.Wrong {
			v.Summary += " " + strings.TrimSuffix(line.Text, ".") + "."
			break
		}
	}

	var commands []model.Typed
	for _, line := range v.Lines {
		// Do is the command of the line's button.
		if line.Do != "" {
			commands = append(commands, line.Do)
		}
	}
	if len(commands) > 0 {
		v.Next = model.Offer("Begin with %s.", commands...)
	}

	// Charts get only the space that the lines leave free.
	freePixels := max(maxPixels-pixels(v.Lines), 0)
	charts := d.charts()
	v.Charts = charts[:min(len(charts), freePixels/chartPixels)]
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

	var result string
	switch {
	case needy == 0:
		result = d.resultWithoutNeedyClusters(clusters)
	case len(clusters) == 1:
		result = "1 cluster needs you"
	case needy == 1:
		result = fmt.Sprintf("1 of %d clusters needs you", len(clusters))
	default:
		result = fmt.Sprintf("%d of %d clusters need you", needy, len(clusters))
	}

	return "Daily report, " + d.now().Format("Mon 2 Jan") + ": " + result
}

// resultWithoutNeedyClusters returns the end of the title for a day on which no cluster needs somebody.
// It says "all is well" only if no cluster has a problem and nothing is muted.
func (d Report) resultWithoutNeedyClusters(clusters []judgedDay) string {
	hasMutes := slices.ContainsFunc(clusters, judgedDay.isMuted) || len(d.OwnList.At(problem.Known).All) > 0
	switch {
	// Own says what is wrong with alsbot itself.
	case d.Own != "":
		return "alsbot itself needs you"
	// For example, a run failed or a schedule didn't start, and that still needs somebody.
	case len(d.setbacks(clusters).open) > 0:
		return "not everything ran as planned"
	case slices.ContainsFunc(clusters, judgedDay.hasUnknowns):
		return "not everything could be checked"
	case !areAllFine(clusters), hasMutes:
		return "nothing needs you"
	default:
		return "all is well"
	}
}

// lines returns the whole message of the daily report, with as much detail as the layout l allows. Normally each cluster has a section.
// If there are many clusters, those with nothing to report share one. The clusters whose own sections would make the message
// higher than maxPixels on a phone share another one.
func (d Report) lines(title string, clusters []judgedDay, l layout, maxPixels int) []model.Line {
	lines := []model.Line{{Text: title, Head: title, Opens: true}}
	w := sectionWriter{layout: l, now: d.now(), commonFreeze: commonFreeze(clusters)}
	closing := d.closingLines(w, clusters)

	var separate, fine []judgedDay
	for _, c := range clusters {
		if len(clusters) > fewClusters && !w.hasSomethingToReport(c) {
			fine = append(fine, c)
		} else {
			separate = append(separate, c)
		}
	}

	const sharedPixels = 2 * (paragraphPixels + 6*rowPixels) // This space is reserved for the two shared sections.
	var overflow []judgedDay
	for i, c := range separate {
		section := w.section(c)
		height := pixels(lines) + pixels(section) + sharedPixels + pixels(closing)
		if i >= fewClusters && height > maxPixels {
			overflow = separate[i:]
			break
		}
		lines = append(lines, section...)
	}

	return slices.Concat(lines, w.sharedSection(overflow), w.sharedSection(fine), closing)
}

// closingLines returns the end of the message: what else happened during the day, and what comes next.
// These lines get a button only if all clusters are fine.
func (d Report) closingLines(w sectionWriter, clusters []judgedDay) (lines []model.Line) {
	areFine := areAllFine(clusters)
	say := func(format string, args ...any) {
		lines = append(lines, model.Line{Text: fmt.Sprintf(format, args...)})
	}

	// Setbacks are failed runs, missed schedules and the like. The open ones need somebody, and the settled ones don't.
	daySetbacks := d.setbacks(clusters)
	if len(daySetbacks.open) > 0 {
		lines = append(lines, model.Line{Icon: model.IconWarn, Text: strings.Join(daySetbacks.open, ". "), Wrong: true})
		if areFine {
			lines[0].Do = daySetbacks.nextStep
		}
	}
	if len(daySetbacks.settled) > 0 && areFine {
		say("%s. That needs nothing more.", strings.Join(daySetbacks.settled, ". "))
	}

	for _, line := range d.OwnList.Plain() {
		say("%s.", line)
	}

	for _, r := range d.Runs {
		// This is a sentence that says that the run rebooted alsbot's own host.
		if r.OwnReboot != "" {
			say("%s", r.OwnReboot)
			break
		}
	}

	if d.Late > time.Minute {
		say("This report is %s late.", prose.Duration(d.Late))
	}
	if !w.commonFreeze.IsZero() {
		say("All clusters are frozen until %s.", shortTime(w.commonFreeze, d.now()))
	}

	katoCommands := 0
	for _, c := range d.Clusters {
		katoCommands += len(c.Others)
	}
	if katoCommands > 0 {
		say("Others ran %s of kato.", prose.Count(katoCommands, "command"))
	}
	if n := len(d.Waiting); n > 0 {
		say("%s for approval: type `approvals`.", prose.Count(n, "open request"))
	}

	lines = slices.Concat(lines, d.nextLines(w.events), d.skippedLines())
	// Opens starts a new paragraph.
	if len(lines) > 0 {
		lines[0].Opens = true
	}
	return append(lines, model.Line{Text: d.now().Format("MST"), Small: true})
}

// shortTime formats a time in the zone of now, with its day unless that is today. It omits the zone, which the message names once.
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

// atTime is like shortTime, but puts "at" before a time of today, so that the result fits into the middle of a clause.
func atTime(t, now time.Time) string {
	if t.In(now.Location()).Format(time.DateOnly) == now.Format(time.DateOnly) {
		return "at " + shortTime(t, now)
	}
	return shortTime(t, now)
}

// pixels estimates the height of some lines on a phone, which wraps them after a space or a hyphen.
func pixels(lines []model.Line) (height int) {
	for _, line := range lines {
		// The available height already allows for the small print.
		if line.Small {
			continue
		}

		text := strings.ReplaceAll(line.Text, "-", " ")
		if line.Icon != "" {
			text = "... " + text // An icon is about as wide as three letters.
		}
		// The line starts a paragraph.
		if line.Opens {
			height += paragraphPixels
		}
		// The line has a button.
		if line.Do != "" {
			height += buttonPixels
		}

		usedColumns := phoneColumns // The row counts as full, so that the first word starts a new one.
		for word := range strings.FieldsSeq(text) {
			width := utf8.RuneCountInString(word)
			usedColumns += 1 + width
			if usedColumns > phoneColumns {
				height += rowPixels
				usedColumns = width
			}
		}
	}

	return height
}

// charts returns a chart of recent backup sizes for up to two clusters whose last backup has an unusual size.
func (d Report) charts() (charts []model.Chart) {
	for _, c := range d.Clusters {
		if len(charts) == maxCharts {
			break
		}

		last, usual, ok := c.UsualSize()
		if !ok || !c.IsUnusual(last, usual) {
			continue
		}

		// The chart shows the last backup, and the backups from which the usual size comes.
		first := max(len(c.Exports)-report.UsualOf-1, 0)
		chart := model.Chart{Title: "Backups of @" + c.Name, Unit: "MiB"}
		for _, backup := range c.Exports[first:] {
			chart.Labels = append(chart.Labels, backup.At.Format("2 Jan 15:04"))
			chart.Values = append(chart.Values, float64(backup.Size>>20))
		}
		charts = append(charts, chart)
	}

	return charts
}
