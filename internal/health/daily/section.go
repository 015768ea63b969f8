package daily

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file writes a cluster's section of the daily report: its worst problem, further problems, its backup and its patches.

// isOfBackup reports whether a section's line about the backup states a problem anyway.
func isOfBackup(line problem.Line) bool {
	return line.Kind == problem.BackupOverdue || line.Kind == problem.BackupFailed
}

// sectionWriter writes the sections of one message, in their order.
type sectionWriter struct {
	layout
	now time.Time
	// commonFreeze is the end of a freeze that holds on all clusters. The message states it once, and no section does.
	commonFreeze time.Time

	hasAdvised   bool          // Only the first section with a problem says what to do by hand. The details say that of each.
	offered      []model.Typed // offered has the buttons so far. Clusters that share a machine may have the same next step.
	patchesAbove []string      // patchesAbove has the patches or updates that the last section has.
}

// section returns the lines of one cluster. A problem that the backup's or the patches' line states gets no line of its own.
// If it is the worst, it is in the headline instead.
func (w *sectionWriter) section(c judgedDay) []model.Line {
	head := model.Line{Icon: model.IconGood, Head: "@" + c.Name, Text: "@" + c.Name, Opens: true}
	problems := w.problemsOf(c)
	if len(problems) == 0 {
		if c.isMuted() {
			head.Icon = model.IconKnown
		}
		return append([]model.Line{head}, w.topicLines(c, problem.Line{})...)
	}
	worst := problems[0]
	head.Icon = worst.Level.Icon()
	head.Wrong = true
	head.Urgent = worst.Level == problem.Urgent
	if worst.Kind == problem.Unreachable {
		head.Text += " is unreachable since " + shortTime(c.Contact.Since, w.now)
	} else {
		head.Text += ": " + briefly(worst)
	}

	lines := []model.Line{head}
	visible := []problem.Line{worst}
	shown, counted := 0, 0
	for _, about := range problems[1:] {
		switch {
		case isOfBackup(about), about.IsAboutUpdates:
		// A drained machine is easy to forget, and a freeze explains why a button is missing. No layout leaves them out.
		case about.Kind == problem.Drained, about.Kind == problem.Frozen, about.IsAlwaysShown:
			lines = append(lines, model.Line{Text: "Also: " + briefly(about), Wrong: true})
		case shown < w.problems:
			shown++
			lines = append(lines, model.Line{Text: "Also: " + briefly(about), Wrong: true})
		default:
			counted += problem.Count(about.All)
			continue
		}
		visible = append(visible, about)
	}
	if counted > 0 {
		lines[len(lines)-1].Text += " (+" + prose.Count(counted, "problem") + ")"
	}
	hasNewStep := func(about problem.Line) bool { return about.Next != "" && !slices.Contains(w.offered, about.Next) }
	if i := slices.IndexFunc(visible, hasNewStep); i >= 0 && len(w.offered) < w.buttons {
		w.offered = append(w.offered, visible[i].Next)
		lines[0].Do = visible[i].Next
	}
	lines = append(lines, w.topicLines(c, worst)...)
	if worst.ByHand != "" && !w.hasAdvised {
		lines = append(lines, model.Line{Text: "To do: " + worst.ByHand})
	}
	w.hasAdvised = true
	return lines
}

// topicLines returns the lines about a cluster's backup and patches, without what its headline says.
func (w *sectionWriter) topicLines(c judgedDay, headline problem.Line) (lines []model.Line) {
	plain := c.list.Plain()
	for _, text := range plain[:min(len(plain), max(w.problems, 1))] {
		lines = append(lines, model.Line{Text: text})
	}

	if more := len(plain) - len(lines); more > 0 {
		lines[len(lines)-1].Text += fmt.Sprintf(" (+%d more)", more)
	}
	if text := w.backupLine(c.Day, headline); text != "" {
		lines = append(lines, model.Line{Text: "Backup: " + text})
	}
	if text := c.coverageLine(w.now); text != "" {
		lines = append(lines, model.Line{Text: text})
	}
	if text := w.patchesLine(c, headline); text != "" {
		lines = append(lines, model.Line{Text: c.patchesLabel() + text})
	}

	return lines
}

func (w *sectionWriter) hasProblem(c judgedDay) bool { return len(w.problemsOf(c)) > 0 }

// problemsOf returns the problems of a cluster as its section states them: each fact once, and what people have chosen last.
func (w *sectionWriter) problemsOf(c judgedDay) (list []problem.Line) {
	for _, about := range c.problems {
		switch {
		case about.Kind == problem.Frozen && !w.commonFreeze.IsZero():
			continue
		case about.Kind == problem.Frozen:
			about.Brief = "frozen until " + shortTime(c.Freezes[0].Until, w.now)
		case isOfBackup(about):
			about.Brief = c.backupTrouble(w.now).headline
		case about.Kind == problem.ServiceDown && len(list) > 0 && list[len(list)-1].Kind.Group() == problem.RoleDown &&
			c.servicesExplainChecks():
			list[len(list)-1].Brief, list[len(list)-1].ByHand = briefly(about), about.ByHand
			continue
		}
		list = append(list, about)
	}

	isChosen := func(line problem.Line) bool { return line.Level == problem.Chosen }
	chosen := slices.DeleteFunc(slices.Clone(list), func(line problem.Line) bool { return !isChosen(line) })
	return append(slices.DeleteFunc(list, isChosen), chosen...)
}

// servicesExplainChecks reports whether each host that isn't healthy answers, and has a failed service.
func (d Day) servicesExplainChecks() bool {
	if d.Roles == nil || d.Roles.Healthy == nil || d.Roles.Services == nil {
		return false
	}
	failed := d.OpenItems().Where(func(item machine.ShownItem) bool { return item.Kind == machine.FailedService }).Nodes()
	return !slices.ContainsFunc(d.Hosts, func(host string) bool {
		_, answers := (*d.Roles.Services)[host]
		return !slices.Contains(*d.Roles.Healthy, host) && (!answers || !slices.Contains(failed, host))
	})
}

// briefly returns a line as the daily report's message has it.
func briefly(line problem.Line) string {
	return printed.Printable(line.Briefly(), 2*report.MaxHeadline)
}

// commonFreeze returns the end of the freeze that several clusters all have, or the zero time.
func commonFreeze(clusters []judgedDay) time.Time {
	if len(clusters) < 2 {
		return time.Time{}
	}
	for _, c := range clusters {
		if len(c.Freezes) == 0 || !c.Freezes[0].Until.Equal(clusters[0].Freezes[0].Until) {
			return time.Time{}
		}
	}
	return clusters[0].Freezes[0].Until
}

// shared returns one section for several clusters. Either all of them are fine, or the message has no room for their problems.
func (w *sectionWriter) shared(clusters []judgedDay) []model.Line {
	switch len(clusters) {
	case 0:
		return nil
	case 1:
		return w.section(clusters[0])
	}

	var names []string
	for _, c := range clusters {
		names = append(names, c.Name)
	}

	head := model.Line{Icon: model.IconGood, Head: report.NameClusters(names), Text: report.NameClusters(names), Opens: true}
	if problems := w.problemsOf(clusters[0]); len(problems) > 0 {
		head.Icon = problems[0].Level.Icon()
		head.Text += ": see the details"
		head.Wrong = true
		head.Urgent = problems[0].Level == problem.Urgent
	}

	return []model.Line{head, {Text: "Backups: " + sharedBackups(clusters, w.now)}, {Text: "Patches: " + w.sharedPatches(clusters)}}
}

// joinClauses joins the parts of a line that aren't empty.
func joinClauses(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

// onHosts names one or two hosts, and counts more.
func onHosts(hosts []string) string {
	if len(hosts) > 2 {
		return "on " + prose.Count(len(hosts), "host")
	}
	return "on " + prose.Series(hosts)
}
