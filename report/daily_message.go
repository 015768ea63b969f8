package report

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"alsbot/backups"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

const (
	maxProblems = 8  // A message has at most this many lines of problems.
	maxNotified = 3  // A notification names at most this many problems.
	maxClusters = 12 // A message has at most this many lines of clusters.
	maxNames    = 3  // A line names at most this many patches or clusters.

	// Two screens of a phone, 390 by 700 px each, have room for about phoneRows rows of phoneColumns characters, besides the
	// buttons and the small print.
	phoneRows, phoneColumns = 47, 40
	chartRows               = 12
)

// layout says how much a message shows.
type layout struct {
	problems, names int  // These limit the lines of problems, and the patch names in a line.
	refer           bool // If refer is true, a cluster with the same patches as an earlier cluster refers to that cluster.
}

// layouts go from the longest to the shortest, and a message takes the first that fits on a phone. The details leave nothing out.
var layouts = []layout{
	{maxProblems, maxNames, false}, {maxProblems, maxNames, true}, {maxProblems, 1, true},
	{5, 1, true}, {5, 0, false}, {maxNotified, 0, false},
}

// Verdict writes the report as a message: the problems with their buttons, a line for each cluster, and what comes next.
// Text has the rest.
func (d Daily) Verdict() model.Verdict {
	clusters := d.judged()
	problems := problemsOf(clusters, d.now())
	for _, text := range d.events() {
		problems = append(problems, problem{headline: text})
	}
	v := model.Verdict{Outcome: model.Succeeded, Concern: len(problems) > 0, Summary: d.fine(clusters), Table: d.table()}
	v.Report = prose.Table(v.Table)
	if v.Concern {
		v.Summary = brief(problems)
	}
	var todo []model.Typed
	for _, p := range problems {
		if p.do != "" && !slices.Contains(todo, p.do) && len(todo) < model.MaxOffers {
			todo = append(todo, p.do)
		}
	}
	if len(todo) > 0 {
		v.Next = model.Offer("Begin with %s.", todo...)
	}
	for _, l := range layouts {
		v.Lines = slices.Concat(problemLines(problems, l.problems), d.clusterLines(clusters, v.Concern, l), d.closingLines())
		if rows(v.Lines) <= phoneRows {
			break
		}
	}
	charts := d.charts()
	v.Charts = charts[:min(len(charts), max(phoneRows-rows(v.Lines), 0)/chartRows)]
	return v
}

// rows estimates how many rows some lines take on a phone, which breaks them after a blank or a hyphen.
func rows(lines []model.Line) (n int) {
	for _, l := range lines {
		used := phoneColumns
		text := strings.ReplaceAll(l.Text, "-", " ")
		if !l.At.IsZero() {
			text += ", tomorrow at 03:00 AM"
		}
		for word := range strings.SplitAfterSeq(text, " ") {
			width := utf8.RuneCountInString(word)
			used += width
			if used > phoneColumns {
				n++
				used = width
			}
		}
	}
	return n
}

// brief returns the worst problems as sentences, and counts the others.
func brief(problems []problem) string {
	var texts []string
	for _, p := range problems[:min(len(problems), maxNotified)] {
		texts = append(texts, p.headline)
	}
	if more := len(problems) - maxNotified; more > 0 {
		texts = append(texts, fmt.Sprintf("%d more", more))
	}
	return strings.Join(texts, ". ") + "."
}

// problemLines returns a line for each of the first problems, and a line that counts those beyond most.
func problemLines(problems []problem, most int) (lines []model.Line) {
	for _, p := range problems[:min(len(problems), most)] {
		text := p.headline
		if p.cause != "" {
			text += ": " + p.cause
		}
		lines = append(lines, model.Line{Text: text, Wrong: true, Urgent: p.urgent})
	}
	if more := len(problems) - most; more > 0 {
		lines = append(lines, model.Line{Text: "and " + prose.Count(more, "more problem"), Wrong: true})
	}
	return lines
}

// clusterLines returns a line for each cluster. In a large fleet, only the worst clusters get a line, and the others are counted.
func (d Daily) clusterLines(clusters []judgedDay, hasProblems bool, limits layout) (lines []model.Line) {
	say := func(text string) { lines = append(lines, model.Line{Text: text}) }
	if !hasProblems {
		say(d.fine(clusters))
	}
	shown := clusters
	healthy := fineOf(clusters)
	large := len(clusters) > maxClusters
	unwell := len(clusters) - len(healthy)
	if large {
		shown = clusters[:min(unwell, maxClusters)]
	}
	const withoutBackupAge = false
	for i, c := range shown {
		if c.IsHosts() {
			say(c.hostsLine(d.now(), withoutBackupAge))
			continue
		}
		patches := patchWords(c.Patches, limits.names)
		if k := slices.IndexFunc(shown[:i], c.samePatches); k >= 0 && limits.refer {
			patches = "patches: as on @" + shown[k].Name
		}
		lead := c.OldestFix().lead(d.now())
		say("@" + c.Name + ": " + lead + c.backupWords(d.now(), withoutBackupAge) + " · " + patches + c.osSuffix(d.now()))
	}
	if !large {
		return lines
	}
	if more := unwell - len(shown); more > 0 {
		say("The details have " + prose.Count(more, "more cluster") + " with problems.")
	}
	if len(healthy) > 0 {
		if hasProblems {
			say(d.fine(clusters))
		}
		say(together(healthy, d.now(), maxNames))
	}
	return lines
}

// fine says how many clusters are fine.
func (d Daily) fine(clusters []judgedDay) string {
	if len(clusters) != 1 {
		return fmt.Sprintf("%d of %d clusters are fine.", len(fineOf(clusters)), len(clusters))
	}
	return "@" + clusters[0].Name + " is fine."
}

// closingLines says what else happened, and what comes next.
func (d Daily) closingLines() (lines []model.Line) {
	say := func(format string, args ...any) {
		lines = append(lines, model.Line{Text: fmt.Sprintf(format, args...)})
	}
	others := 0
	for _, c := range d.Clusters {
		others += len(c.Others)
	}
	if len(d.Runs) > 0 {
		say("Last %.0f h: %s.", d.To.Sub(d.From).Hours(), prose.Count(len(d.Runs), "run"))
	}
	if others > 0 {
		say("Others ran %s of kato.", prose.Count(others, "command"))
	}
	if n := len(d.Waiting); n > 0 {
		say("%s for approval: type `approvals`.", prose.Count(n, "open request"))
	}
	return slices.Concat(lines, d.nextLines(), d.skippedLines())
}

// charts returns a chart of recent backup sizes for up to two clusters whose last backup has an unusual size.
func (d Daily) charts() (out []model.Chart) {
	for _, c := range d.Clusters {
		if last, usual, ok := c.usual(func(b backups.Archive) int64 { return b.Size }); !ok || !c.outside(last, usual) || len(out) == 2 {
			continue
		}
		ch := model.Chart{Title: "Backups of @" + c.Name, Unit: "MiB"}
		for _, b := range c.Exports[max(len(c.Exports)-usualOf-1, 0):] {
			ch.Labels = append(ch.Labels, b.At.Format("2 Jan 15:04"))
			ch.Values = append(ch.Values, float64(b.Size>>20))
		}
		out = append(out, ch)
	}
	return out
}
