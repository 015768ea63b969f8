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

// judge returns the cluster together with its problems, as the daily report lists them. Two kinds that only this report finds come last:
// Slack channels that refuse messages, and facts that couldn't be read from the cluster. The latter aren't listed if it is unreachable.
func (d Day) judge(now time.Time) judgedDay {
	health := d.Health(now)
	lines := slices.Clone(health.Problems)
	add := func(level problem.Level, words problem.Words) {
		words.Rank = problem.RankRest
		p := problem.Problem{Level: level, Subject: words.Text, Words: words}
		lines = append(lines, problem.Line{Problem: p, All: []problem.Problem{p}})
	}

	for _, closed := range d.Closed { // Each clause is about a channel that refuses messages.
		add(problem.NeedsYou, problem.Words{Text: closed})
	}

	switch {
	case health.Unreachable(): // The lost contact explains the failed reads.
	case len(d.Unread) > 0:
		add(problem.Unknown, problem.Words{Text: problem.Some(d.Unread), Next: report.CheckAgain(d.Name)})
	case !report.NeedSomebody(lines): // Even without a problem, a cluster must not count as fine while some of its state is unknown.
		unknowns := health.List.Where(func(p problem.Problem) bool {
			areImagesUnknown := p.IsAboutImages() && p.Level == problem.Unknown
			return p.Kind == problem.UnknownState || areImagesUnknown
		})
		lines = append(lines, unknowns.Lines()...)
	}

	updatesUnknown := health.Patches.IsUnknown() || health.Unreachable()
	return judgedDay{Day: d, problems: lines, list: health.List, updatesUnknown: updatesUnknown}
}

// hasUnknowns reports whether something about the cluster couldn't be checked.
func (c judgedDay) hasUnknowns() bool {
	return slices.ContainsFunc(c.problems, func(line problem.Line) bool { return line.Level == problem.Unknown })
}

// judgedDay is a cluster with its problems, the worst first.
type judgedDay struct {
	Day
	problems []problem.Line
	// list also contains the problems that need nobody.
	list           problem.List
	updatesUnknown bool
	// updatedStacks contains the stacks that got new images during the report's day.
	updatedStacks []string
}

// isMuted reports whether somebody muted one of the cluster's problems.
func (c judgedDay) isMuted() bool { return len(c.list.At(problem.Known).All) > 0 }

// judged returns the clusters with their problems, sorted by each cluster's worst problem. Clusters without a problem come last.
func (d Report) judged() []judgedDay {
	var clusters []judgedDay
	for _, c := range d.Clusters {
		judged := c.judge(d.now())
		judged.updatedStacks = d.stacksUpdatedOn(c.Name)
		clusters = append(clusters, judged)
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

// areAllFine reports whether none of the clusters has a problem.
func areAllFine(clusters []judgedDay) bool {
	return !slices.ContainsFunc(clusters, func(c judgedDay) bool { return len(c.problems) > 0 })
}

// setbacks is what went wrong during the day, and isn't a current problem of any cluster.
type setbacks struct {
	// open contains a clause for each kind of setback that needs somebody, and settled a clause for each kind that doesn't.
	open, settled []string
	// nextStep is the command that helps with the first open setback.
	nextStep model.Typed
}

// setbacks collects what went wrong during the day, apart from the clusters' current problems: unsuccessful runs, missed schedules,
// scheduled runs that still repeat an earlier warning (d.Lasting), and the problems of alsbot itself.
func (d Report) setbacks(clusters []judgedDay) (s setbacks) {
	s.addUnsuccessfulRuns(d, clusters)
	s.addMissedSchedules(d)

	if len(d.Lasting) > 0 {
		first := d.Lasting[0]
		warning := strings.TrimSuffix(printed.Printable(first.Why, report.MaxHeadline), ".")
		s.open = append(s.open, first.By+" still warns: "+warning)
		s.open = appendCount(s.open, len(d.Lasting)-1, "other schedule", " too")
		s.nextStep = cmp.Or(s.nextStep, model.Typed("run "+first.ID))
	}

	if d.Own != "" {
		s.open = append(s.open, "alsbot itself: "+d.Own)
	}
	return s
}

// addUnsuccessfulRuns adds clauses such as "2 runs failed" for the day's runs that failed or weren't confirmed. Runs that no longer need
// anybody go to s.settled, and the others to s.open. It omits the runs that a cluster's section of the report already explains.
func (s *setbacks) addUnsuccessfulRuns(d Report, clusters []judgedDay) {
	var failed, unconfirmed int
	var settled []string
	for _, r := range d.Runs {
		mayHaveWorked := r.State == string(runs.Lost) || r.State == string(runs.Unconfirmed)
		if r.State != string(runs.Failed) && !mayHaveWorked {
			continue
		}

		isExplained := slices.ContainsFunc(clusters, func(c judgedDay) bool { return c.explains(r, d.To) })
		if isExplained {
			continue
		}
		if slices.Contains(d.Settled, r.ID) {
			settled = append(settled, printed.Printable(r.Text, report.MaxProblem))
			continue
		}

		if mayHaveWorked {
			unconfirmed++
		} else {
			failed++
		}
		s.nextStep = cmp.Or(s.nextStep, r.Again, model.Typed("run "+r.ID))
	}

	s.open = appendCount(s.open, failed, "run", " failed")
	s.open = appendCount(s.open, unconfirmed, "run", " not confirmed")
	s.settled = appendCount(s.settled, len(settled), "run", " failed ("+prose.FirstNames(settled, len(settled), 1, "")+")")
}

// addMissedSchedules adds a clause such as "2 scheduled runs didn't start". It goes to s.open, which lists what needs somebody,
// unless d.Settled says of each affected schedule that it no longer needs anybody.
func (s *setbacks) addMissedSchedules(d Report) {
	areSettled := len(d.Slots.Misses) > 0
	for _, schedule := range d.Slots.Misses {
		if !slices.Contains(d.Settled, schedule) {
			areSettled = false
			s.nextStep = cmp.Or(s.nextStep, model.Typed("schedule run "+schedule))
			break
		}
	}

	clauses := &s.open
	if areSettled {
		clauses = &s.settled
	}
	*clauses = appendCount(*clauses, d.Slots.Missed, "scheduled run", " didn't start")
}

// appendCount appends a clause such as "2 runs failed", unless count is zero.
func appendCount(clauses []string, count int, noun, suffix string) []string {
	if count > 0 {
		return append(clauses, prose.Count(count, noun)+suffix)
	}
	return clauses
}

// explains reports whether the cluster's section of the daily report already accounts for a run that didn't succeed.
// For example, the section states the failed backup, so the report needn't also count its run as failed.
func (c judgedDay) explains(r report.Run, now time.Time) bool {
	for _, s := range c.BackupOverview(now).With(series.Failed, series.Suspect, series.Incomplete) {
		if s.Run == r.ID {
			return true
		}
	}
	for _, p := range c.list.All {
		if p.Kind == problem.RehearsalFailed && p.Run == r.ID {
			return true
		}
	}

	isReadOfCluster := r.Cluster == c.Name && r.Effect == model.Read
	if c.Contact.Lost() {
		// Lost contact is then the cluster's only problem. It explains failed reads, and no other run.
		return isReadOfCluster
	}

	hasHostsDown := c.IsHosts() && c.Roles != nil && c.Roles.Down > 0
	if hasHostsDown && isReadOfCluster {
		return true
	}

	// The section also states the runs whose outcome is unknown, and the changes that runs left unfinished.
	isLost := slices.ContainsFunc(c.Lost, func(lost problem.Run) bool { return lost.ID == r.ID })
	return isLost || c.HasItemOf(r.ID, machine.Unfinished)
}
