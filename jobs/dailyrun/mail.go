package dailyrun

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/daily"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file contains what the report says only by mail.

const (
	maxInSubject = 100
	// A line about one run names at most this many characters of packages or hosts.
	maxInstalled = 400
)

// subjectOf returns the subject of a report's mail. It names a problem that is new, or else the worst problem, so that a new problem
// doesn't hide behind a lasting one. For a report without problems, the subject is the report's title.
func subjectOf(title string, day daily.Report) string {
	// Needy keeps the problems that need a person. OwnList contains those of alsbot itself.
	lists := []problem.List{day.OwnList.Needy()}
	for _, c := range day.Clusters {
		lists = append(lists, c.Health(day.To).List.Needy().WithoutConsequences())
	}

	top, found := pickHeadline(lists, day.From)
	if !found {
		return title
	}

	text := printed.Printable(top.line.Briefly(), maxInSubject)
	isOneOfSeveralClusters := len(day.Clusters) > 1 && top.cluster != ""
	if isOneOfSeveralClusters || top.line.Kind == problem.Unreachable {
		text = "@" + top.cluster + ": " + text
	}
	if top.isNew {
		text += " (new)"
	}

	total := 0
	for _, list := range lists {
		total += problem.Count(list.All)
	}
	if more := total - problem.Count(top.line.All); more > 0 {
		text += fmt.Sprintf(", and %d more", more)
	}

	date, _, _ := strings.Cut(title, ": ")
	return date + ": " + text
}

// headline is a line of a list of problems that may become the subject of a mail.
type headline struct {
	line    problem.Line
	cluster string // cluster is "" for a problem of alsbot itself.
	isNew   bool
}

// pickHeadline selects the line of a daily report that becomes the subject of its mail. That is the worst line about problems that began
// after since or, if there is none, the worst of all lines.
func pickHeadline(lists []problem.List, since time.Time) (top headline, found bool) {
	isNew := func(p problem.Problem) bool { return p.Since.IsZero() || p.Since.After(since) }
	for _, list := range lists {
		// A line may join old and new problems, so the new problems also get lines of their own.
		newLines := list.Where(isNew).Lines()
		for _, line := range slices.Concat(newLines, list.Lines()) {
			candidate := headline{line: line, cluster: list.Facts.Cluster, isNew: isNew(line.Problem)}
			if !found || candidate.outranks(top) {
				top, found = candidate, true
			}
		}
	}

	return top, found
}

// outranks reports whether a headline is more important than another: a new problem comes first, and then the worse problem.
func (h headline) outranks(other headline) bool {
	if h.isNew != other.isNew {
		return h.isNew
	}
	return h.line.Rank < other.line.Rank
}

// describeChanges returns for each run in a daily report a line with the software that it installed, and one with the hosts it rebooted.
func describeChanges(tx store.Tx, day daily.Report) (lines []string, err error) {
	for _, entry := range day.Runs {
		isChange := entry.Effect == model.Restart || entry.Effect == model.Change
		// alsbot started such a run by itself after another, for example to copy a backup.
		isFollowUp := entry.After != ""
		if !isChange || isFollowUp {
			continue
		}

		r, _, err := runs.Get(tx, entry.ID)
		if err != nil {
			return nil, err
		}

		var installed, rebooted []string
		proof, _ := report.Proved(r)
		for _, software := range proof.Software() {
			installed = append(installed, software.Name)
		}

		for _, result := range entry.Updated {
			installed = append(installed, result.Images...)
		}

		for _, s := range r.Steps {
			if s.Reboot.State == turn.Rebooted {
				rebooted = append(rebooted, model.NodeName(s.Step.Node))
			}
		}

		addLine := func(verb string, names []string) {
			if len(names) > 0 {
				list := printed.Printable(prose.JoinAll(prose.Unique(names)), maxInstalled)
				lines = append(lines, verb+" on @"+entry.Cluster+": "+list)
			}
		}

		addLine("Installed", installed)
		addLine("Rebooted", rebooted)
	}

	return lines, nil
}
