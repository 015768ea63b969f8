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

// isBackupProblem reports whether a problem is a failed or overdue backup. A section states those in its "Backup:" line.
func isBackupProblem(line problem.Line) bool {
	return line.Kind == problem.BackupOverdue || line.Kind == problem.BackupFailed
}

// sectionWriter writes the sections of one message, in their order.
type sectionWriter struct {
	layout
	now time.Time
	// commonFreeze is the end of a freeze that holds on all clusters. The message states it once, and no section does.
	commonFreeze time.Time

	// hasAdvised is true after the first section with a problem. Only that section says what to do by hand; the details always do.
	hasAdvised bool
	// offered contains the commands of the buttons so far. Clusters that share a machine may have the same next step.
	offered []model.Typed
	// patchesAbove contains the patches or updates that the previous section named.
	patchesAbove []string
}

// section returns the lines of one cluster: a headline with its worst problem, its further problems, its backup and its patches.
// The headline gets a button for the first suggested command that no earlier section offered, if the layout allows another button.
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

	lines, visible := w.withFurtherProblems(head, problems)
	for _, p := range visible {
		isNewStep := p.Next != "" && !slices.Contains(w.offered, p.Next)
		if isNewStep && len(w.offered) < w.buttons {
			w.offered = append(w.offered, p.Next)
			lines[0].Do = p.Next
			break
		}
	}

	lines = append(lines, w.topicLines(c, worst)...)
	if worst.ByHand != "" && !w.hasAdvised {
		lines = append(lines, model.Line{Text: "To do: " + worst.ByHand})
	}
	w.hasAdvised = true
	return lines
}

// withFurtherProblems returns a section's headline, which states problems[0], followed by an "Also:" line for each further problem.
// The problems beyond the layout's limit are only counted. visible contains all the others, including the first.
func (w *sectionWriter) withFurtherProblems(head model.Line, problems []problem.Line) (lines []model.Line, visible []problem.Line) {
	lines = []model.Line{head}
	visible = []problem.Line{problems[0]}
	shown, counted := 0, 0
	for _, p := range problems[1:] {
		switch {
		case isBackupProblem(p), p.IsAboutUpdates:
			// The line about the backup or the patches states this problem.
		case p.Kind == problem.Drained, p.Kind == problem.Frozen, p.IsAlwaysShown:
			// A drained machine is easy to forget, and a freeze explains why a button is missing. No layout leaves them out.
			lines = append(lines, model.Line{Text: "Also: " + briefly(p), Wrong: true})
		case shown < w.problems:
			shown++
			lines = append(lines, model.Line{Text: "Also: " + briefly(p), Wrong: true})
		default:
			counted += problem.Count(p.All)
			continue
		}
		visible = append(visible, p)
	}

	if counted > 0 {
		lines[len(lines)-1].Text += " (+" + prose.Count(counted, "problem") + ")"
	}
	return lines, visible
}

// topicLines returns the lines that follow a cluster's problems: notes that need nobody, its backup, its patches and its images.
// They don't repeat the section's headline.
func (w *sectionWriter) topicLines(c judgedDay, headline problem.Line) (lines []model.Line) {
	notes := c.list.Plain()
	maxNotes := max(w.problems, 1)
	for _, text := range notes[:min(len(notes), maxNotes)] {
		lines = append(lines, model.Line{Text: text})
	}
	if more := len(notes) - len(lines); more > 0 {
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
	if text := c.imagesLine(); text != "" {
		lines = append(lines, model.Line{Text: "Images: " + text})
	}

	return lines
}

// hasSomethingToReport reports whether a cluster's section would contain a problem or a note.
func (w *sectionWriter) hasSomethingToReport(c judgedDay) bool {
	return len(w.problemsOf(c)) > 0 || len(c.list.Plain()) > 0
}

// problemsOf returns the problems of a cluster, with the short texts that its section of the daily report shows. Each fact appears once:
// a failed health check and the failed service behind it share a line. What people chose themselves, such as a freeze, comes last.
func (w *sectionWriter) problemsOf(c judgedDay) []problem.Line {
	var lines []problem.Line
	for _, p := range c.problems {
		followsRoleDown := len(lines) > 0 && lines[len(lines)-1].Kind.Group() == problem.RoleDown
		switch {
		case p.Kind == problem.Frozen && !w.commonFreeze.IsZero():
			continue // The message states a common freeze once, at its end.
		case p.Kind == problem.Frozen:
			p.Brief = "frozen until " + shortTime(c.Freezes[0].Until, w.now)
		case isBackupProblem(p):
			p.Brief = c.backupTrouble(w.now).headline
		case p.Kind == problem.ServiceDown && followsRoleDown && c.servicesExplainChecks():
			// Both lines describe the same failure, so the service's words replace those of the previous line.
			previous := &lines[len(lines)-1]
			previous.Brief, previous.ByHand = briefly(p), p.ByHand
			continue
		}
		lines = append(lines, p)
	}

	var others, chosen []problem.Line
	for _, line := range lines {
		if line.Level == problem.Chosen {
			chosen = append(chosen, line)
		} else {
			others = append(others, line)
		}
	}
	return append(others, chosen...)
}

// servicesExplainChecks reports whether failed services explain all failed health checks:
// each host that isn't healthy answers, and has a failed service.
func (d Day) servicesExplainChecks() bool {
	if d.Roles == nil || d.Roles.Healthy == nil || d.Roles.Services == nil {
		return false
	}

	withFailedService := d.nodesWithItem(machine.FailedService)
	for _, host := range d.Hosts {
		if slices.Contains(*d.Roles.Healthy, host) {
			continue
		}
		// Only the hosts that answered have an entry.
		_, answers := (*d.Roles.Services)[host]
		if !answers || !slices.Contains(withFailedService, host) {
			return false
		}
	}
	return true
}

// nodesWithItem returns the cluster's nodes that have an open item of a kind.
func (d Day) nodesWithItem(kind machine.Kind) []string {
	return d.OpenItems().Where(func(item machine.ShownItem) bool { return item.Kind == kind }).Nodes()
}

// briefly returns the short text of a problem, cut to the length that the daily report's message allows.
func briefly(line problem.Line) string {
	return printed.Printable(line.Briefly(), 2*report.MaxHeadline)
}

// commonFreeze returns the end of the freeze that all clusters share. It returns the zero time without one, and for a single cluster.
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

// sharedSection returns one section of the daily report for several clusters, the worst of which has to come first.
// Either all of them are fine, or the message has no space for their problems.
func (w *sectionWriter) sharedSection(clusters []judgedDay) []model.Line {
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

	lines := []model.Line{
		head,
		{Text: "Backups: " + sharedBackups(clusters, w.now)},
		{Text: "Patches: " + w.sharedPatches(clusters)},
	}
	if text := sharedImages(clusters); text != "" {
		lines = append(lines, model.Line{Text: "Images: " + text})
	}
	return lines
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
