package dailyrun

import (
	"fmt"
	"slices"
	"strings"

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

// This file has what the report says only by mail.

const (
	maxInSubject = 100
	// A line about one run names at most this many characters of packages or hosts.
	maxInstalled = 400
)

// subjectOf returns the subject of a report's mail. It names a problem that is new, or else the worst one, so that a new problem doesn't
// hide behind a lasting one. A report without problems has its title.
func subjectOf(title string, day daily.Report) string {
	lists := []problem.List{day.OwnList.Needy()}
	for _, c := range day.Clusters {
		lists = append(lists, c.Health(day.To).List.Needy().WithoutConsequences())
	}

	isNew := func(p problem.Problem) bool { return p.Since.IsZero() || p.Since.After(day.From) }
	var named *problem.Line
	count := 0
	where := ""
	namesNew := false

	for _, l := range lists {
		count += problem.Count(l.All)
		fresh := l.Where(isNew).Lines()
		for _, line := range slices.Concat(fresh, l.Lines()) {
			if isFresh := isNew(line.Problem); named == nil || isFresh && !namesNew || isFresh == namesNew && line.Rank < named.Rank {
				named = &line
				where = l.Facts.Cluster
				namesNew = isFresh
			}
		}
	}

	if named == nil {
		return title
	}

	text := printed.Printable(named.Briefly(), maxInSubject)
	if len(day.Clusters) > 1 && where != "" || named.Kind == problem.Unreachable {
		text = "@" + where + ": " + text
	}
	if namesNew {
		text += " (new)"
	}
	if more := count - problem.Count(named.All); more > 0 {
		text += fmt.Sprintf(", and %d more", more)
	}

	date, _, _ := strings.Cut(title, ": ")
	return date + ": " + text
}

// workOf returns a line for what each run of the day has installed, and one for the hosts that it has rebooted.
func workOf(tx store.Tx, day daily.Report) (lines []string, err error) {
	for _, told := range day.Runs {
		if told.Effect != model.Restart && told.Effect != model.Change || told.After != "" {
			continue
		}

		r, _, err := runs.Get(tx, told.ID)
		if err != nil {
			return nil, err
		}

		var names, rebooted []string
		proof, _ := report.Proved(r)
		for _, one := range proof.Software() {
			names = append(names, one.Name)
		}

		for _, s := range r.Steps {
			if s.Reboot.State == turn.Rebooted {
				rebooted = append(rebooted, model.NodeName(s.Step.Node))
			}
		}

		say := func(what string, all []string) {
			if len(all) > 0 {
				lines = append(lines, what+" on @"+told.Cluster+": "+printed.Printable(prose.JoinAll(prose.Unique(all)), maxInstalled))
			}
		}

		say("Installed", names)
		say("Rebooted", rebooted)
	}

	return lines, nil
}
