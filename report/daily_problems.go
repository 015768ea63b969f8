package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/present/series"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/runs"
)

// concerns returns the problems of the cluster's health, and then what only the daily report finds out. Without contact,
// the reads that failed aren't listed.
func (d Day) concerns(now time.Time) []Concern {
	h := d.Health(now)
	list := concerns(slices.Clone(h.Problems))
	for _, closed := range d.Closed { // Each clause is about a channel that refuses messages.
		list.add(other, "", "%s", closed)
	}
	switch doubts := h.Doubts(); {
	case h.Unreachable():
	case len(d.Unread) > 0:
		list.add(other, "status @"+d.Name, "%s", some(d.Unread))
	case len(doubts) > 0 && !needSomebody(list): // A cluster with an unknown part must not count as fine.
		unknown := list.add(other, string(CheckAgain(d.Name)), "%s", some(doubts))
		unknown.doubt = true
		unknown.isBusy = len(doubts) == 1 && h.AtWork != ""
		if d.IsHosts() && h.Patches.State == Unknown {
			unknown.Do = h.Patches.Check
			unknown.topic = topicPatches
		}
	}
	for i, about := range list {
		if slices.Contains(d.Forbidden, about.Do) {
			list[i].Do = ""
			list[i].byHand = cmp.Or(about.byHand, "Lift the freeze, or wait for its end.")
		}
	}
	return list
}

// needSomebody reports whether there is a problem that nobody has chosen.
func needSomebody(problems []Concern) bool {
	return slices.ContainsFunc(problems, func(about Concern) bool { return !about.Intended() })
}

// judgedDay is a cluster with its problems, the worst first.
type judgedDay struct {
	Day
	problems []Concern
}

// judged returns the clusters in the order of their worst problems. Those without one come last.
func (d Daily) judged() []judgedDay {
	var clusters []judgedDay
	for _, c := range d.Clusters {
		clusters = append(clusters, judgedDay{c, c.concerns(d.now())})
	}
	rank := func(c judgedDay) int {
		switch {
		case len(c.problems) == 0:
			return rankGood
		case !needSomebody(c.problems):
			return rankUnknown
		}
		return c.problems[0].Rank()
	}
	slices.SortStableFunc(clusters, func(a, b judgedDay) int { return cmp.Compare(rank(a), rank(b)) })
	return clusters
}

// fineOf returns the clusters that have no problem.
func fineOf(clusters []judgedDay) []judgedDay {
	return slices.DeleteFunc(slices.Clone(clusters), func(c judgedDay) bool { return len(c.problems) > 0 })
}

// named joins the first most names, and counts the rest of total.
func named(names []string, total, most int, separator string) string {
	names = names[:min(len(names), most)]
	text := strings.Join(names, separator)
	if more := total - len(names); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// setbacks is what went wrong during the day, and isn't a current problem of any cluster.
type setbacks struct {
	// open has a clause for each kind that needs somebody, and settled for each that doesn't.
	open, settled []string
	do            model.Typed
}

func (d Daily) setbacks() (s setbacks) {
	var failed, unconfirmed int
	var settled []string
	for _, r := range d.Runs {
		mayHaveWorked := r.State == string(runs.Lost) || r.State == string(runs.Unconfirmed)
		switch {
		case r.State != string(runs.Failed) && !mayHaveWorked, slices.ContainsFunc(d.Clusters, func(c Day) bool { return c.explains(r, d.To) }):
			continue
		case slices.Contains(d.Settled, r.ID):
			settled = append(settled, printed.Printable(r.Text, maxProblem))
			continue
		case mayHaveWorked:
			unconfirmed++
		default:
			failed++
		}
		s.do = cmp.Or(s.do, r.again, model.Typed("run "+r.ID))
	}
	note := func(clauses *[]string, count int, noun, what string) {
		if count > 0 {
			*clauses = append(*clauses, prose.Count(count, noun)+what)
		}
	}
	note(&s.open, failed, "run", " failed")
	note(&s.open, unconfirmed, "run", " not confirmed")
	note(&s.settled, len(settled), "run", " failed ("+named(settled, len(settled), 1, "")+")")
	missed := &s.open
	if i := slices.IndexFunc(d.Slots.Misses, func(name string) bool { return !slices.Contains(d.Settled, name) }); i >= 0 {
		s.do = cmp.Or(s.do, model.Typed("schedule run "+d.Slots.Misses[i]))
	} else if len(d.Slots.Misses) > 0 {
		missed = &s.settled
	}
	note(missed, d.Slots.Missed, "scheduled run", " didn't start")
	if len(d.Lasting) > 0 {
		first := d.Lasting[0]
		s.open = append(s.open, first.By+" still warns: "+strings.TrimSuffix(printed.Printable(first.Why, maxHeadline), "."))
		note(&s.open, len(d.Lasting)-1, "other schedule", " too")
		s.do = cmp.Or(s.do, model.Typed("run "+first.ID))
	}
	if d.Own != "" {
		s.open = append(s.open, "alsbot itself: "+d.Own)
	}
	return s
}

// explains reports whether the cluster's section already accounts for a run that didn't succeed.
func (d Day) explains(r Run, now time.Time) bool {
	switch failed := d.Standing(now).With(series.Failed, series.Suspect); {
	case slices.ContainsFunc(failed, func(s series.State) bool { return s.Run == r.ID }):
		return true
	// Lost contact is then the cluster's only problem. It explains failed reads, and no other run.
	case d.Contact.Lost():
		return r.Cluster == d.Name && r.Effect == model.Read
	case d.IsHosts() && d.Roles != nil && d.Roles.Down > 0 && r.Cluster == d.Name && r.Effect == model.Read:
		return true
	}
	return slices.Contains(d.Lost, r.ID) || d.hasItemOf(r.ID, machine.Unfinished)
}
