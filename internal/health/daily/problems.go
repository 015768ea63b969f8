package daily

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/health/series"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// judge returns the cluster with its problems, and then with what only the daily report finds out. Without contact, the reads that
// failed aren't listed.
func (d Day) judge(now time.Time) judgedDay {
	h := d.Health(now)
	lines := slices.Clone(h.Problems)
	add := func(level problem.Level, w problem.Words) {
		w.Rank = problem.RankRest
		p := problem.Problem{Level: level, Subject: w.Text, Words: w}
		lines = append(lines, problem.Line{Problem: p, All: []problem.Problem{p}})
	}

	for _, closed := range d.Closed { // Each clause is about a channel that refuses messages.
		add(problem.NeedsYou, problem.Words{Text: closed})
	}

	switch {
	case h.Unreachable():
	case len(d.Unread) > 0:
		add(problem.Unknown, problem.Words{Text: problem.Some(d.Unread), Next: report.CheckAgain(d.Name)})
	case !report.NeedSomebody(lines): // A cluster with an unknown part must not count as fine.
		lines = append(lines, h.List.Where(func(p problem.Problem) bool { return p.Kind == problem.UnknownState }).Lines()...)
	}
	return judgedDay{Day: d, problems: lines, list: h.List, updatesUnknown: h.Patches.IsUnknown() || h.Unreachable()}
}

// hasUnknowns reports whether something about the cluster couldn't be checked.
func (c judgedDay) hasUnknowns() bool {
	return slices.ContainsFunc(c.problems, func(line problem.Line) bool { return line.Level == problem.Unknown })
}

// judgedDay is a cluster with its problems, the worst first.
type judgedDay struct {
	Day
	problems []problem.Line
	// list also has what needs nobody.
	list           problem.List
	updatesUnknown bool
}

// isMuted reports whether somebody has muted one of the cluster's problems.
func (c judgedDay) isMuted() bool { return len(c.list.At(problem.Known).All) > 0 }

// judged returns the clusters in the order of their worst problems. Those without one come last.
func (d Report) judged() []judgedDay {
	var clusters []judgedDay
	for _, c := range d.Clusters {
		clusters = append(clusters, c.judge(d.now()))
	}

	rank := func(c judgedDay) problem.Rank {
		switch {
		case len(c.problems) == 0:
			return report.RankGood
		case !report.NeedSomebody(c.problems):
			return report.RankUnknown
		}
		return c.problems[0].Rank
	}

	slices.SortStableFunc(clusters, func(a, b judgedDay) int { return cmp.Compare(rank(a), rank(b)) })
	return clusters
}

// fineOf returns the clusters that have no problem.
func fineOf(clusters []judgedDay) []judgedDay {
	return slices.DeleteFunc(slices.Clone(clusters), func(c judgedDay) bool { return len(c.problems) > 0 })
}

// setbacks is what went wrong during the day, and isn't a current problem of any cluster.
type setbacks struct {
	// open has a clause for each kind that needs somebody, and settled for each that doesn't.
	open, settled []string
	do            model.Typed
}

func (d Report) setbacks(clusters []judgedDay) (s setbacks) {
	var failed, unconfirmed int
	var settled []string
	for _, r := range d.Runs {
		mayHaveWorked := r.State == string(runs.Lost) || r.State == string(runs.Unconfirmed)
		switch {
		case r.State != string(runs.Failed) && !mayHaveWorked,
			slices.ContainsFunc(clusters, func(c judgedDay) bool { return c.explains(r, d.To) }):
			continue
		case slices.Contains(d.Settled, r.ID):
			settled = append(settled, printed.Printable(r.Text, report.MaxProblem))
			continue
		case mayHaveWorked:
			unconfirmed++
		default:
			failed++
		}

		s.do = cmp.Or(s.do, r.Again, model.Typed("run "+r.ID))
	}

	note := func(clauses *[]string, count int, noun, what string) {
		if count > 0 {
			*clauses = append(*clauses, prose.Count(count, noun)+what)
		}
	}

	note(&s.open, failed, "run", " failed")
	note(&s.open, unconfirmed, "run", " not confirmed")
	note(&s.settled, len(settled), "run", " failed ("+prose.FirstNames(settled, len(settled), 1, "")+")")
	missed := &s.open
	if i := slices.IndexFunc(d.Slots.Misses, func(name string) bool { return !slices.Contains(d.Settled, name) }); i >= 0 {
		s.do = cmp.Or(s.do, model.Typed("schedule run "+d.Slots.Misses[i]))
	} else if len(d.Slots.Misses) > 0 {
		missed = &s.settled
	}

	note(missed, d.Slots.Missed, "scheduled run", " didn't start")
	if len(d.Lasting) > 0 {
		first := d.Lasting[0]
		s.open = append(s.open, first.By+" still warns: "+strings.TrimSuffix(printed.Printable(first.Why, report.MaxHeadline), "."))
		note(&s.open, len(d.Lasting)-1, "other schedule", " too")
		s.do = cmp.Or(s.do, model.Typed("run "+first.ID))
	}

	if d.Own != "" {
		s.open = append(s.open, "alsbot itself: "+d.Own)
	}
	return s
}

// explains reports whether the cluster's section already accounts for a run that didn't succeed.
func (c judgedDay) explains(r report.Run, now time.Time) bool {
	switch failed := c.Standing(now).With(series.Failed, series.Suspect, series.Incomplete); {
	case slices.ContainsFunc(failed, func(s series.State) bool { return s.Run == r.ID }):
		return true
	case slices.ContainsFunc(c.list.All, func(p problem.Problem) bool { return p.Kind == problem.RehearsalFailed && p.Run == r.ID }):
		return true
	// Lost contact is then the cluster's only problem. It explains failed reads, and no other run.
	case c.Contact.Lost():
		return r.Cluster == c.Name && r.Effect == model.Read
	case c.IsHosts() && c.Roles != nil && c.Roles.Down > 0 && r.Cluster == c.Name && r.Effect == model.Read:
		return true
	}

	isLost := slices.ContainsFunc(c.Lost, func(lost problem.Run) bool { return lost.ID == r.ID })
	return isLost || c.HasItemOf(r.ID, machine.Unfinished)
}
