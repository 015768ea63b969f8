package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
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
	case len(doubts) > 0 && len(list) == 0: // A cluster with an unknown part must not count as fine.
		check := CheckAgain(d.Name)
		if d.IsHosts() && h.Patches.State == Unknown {
			check = h.Patches.Check
		}
		list.add(other, string(check), "%s", some(doubts))
	}
	return list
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
		if len(c.problems) == 0 {
			return rankGood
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

// problem is a line at the top of the daily report.
type problem struct {
	headline, cause string // Neither has a full stop. A notification shows only the headline.
	do              model.Typed
	urgent          bool
}

// problemsOf returns the problems of all clusters, the worst first. If they are too many for a message, clusters with
// the same problem share a line.
func problemsOf(clusters []judgedDay, now time.Time) (problems []problem) {
	type shared struct {
		Concern
		contact Contact
		of      []string
	}
	total := 0
	for _, c := range clusters {
		total += len(c.problems)
	}
	var all []shared
	for _, c := range clusters {
		for _, w := range c.problems {
			same := func(s shared) bool { return s.Kind == w.Kind && (s.Text == w.Text || w.Kind == Unreachable) }
			if i := slices.IndexFunc(all, same); i >= 0 && total > maxProblems {
				all[i].of = append(all[i].of, c.Name)
			} else {
				all = append(all, shared{w, c.Contact, []string{c.Name}})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b shared) int { return cmp.Compare(a.Rank(), b.Rank()) })
	for _, s := range all {
		names := "@" + named(s.of, len(s.of), maxNames, ", @")
		p := problem{headline: names + ": " + s.Text, do: s.Do, urgent: s.Urgent()}
		if s.Kind == Unreachable && len(s.of) > 1 {
			p.headline = names + " are unreachable"
		} else if s.Kind == Unreachable {
			p.headline = s.contact.Headline(s.of[0], now)
			p.cause = s.contact.Cause
		}
		problems = append(problems, p)
	}
	return problems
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

// events lists what went wrong during the day and isn't a current problem of any cluster.
func (d Daily) events() (said []string) {
	ended := map[string]int{}
	for _, r := range d.Runs {
		if !slices.ContainsFunc(d.Clusters, func(c Day) bool { return c.explains(r) }) {
			ended[r.State]++
		}
	}
	if n := ended["failed"]; n > 0 {
		said = append(said, prose.Count(n, "run")+" failed")
	}
	if n := ended["lost"] + ended["unconfirmed"]; n > 0 { // A lost or unconfirmed run may have worked.
		said = append(said, prose.Count(n, "run")+" not confirmed")
	}
	if n := d.Slots.Missed; n > 0 {
		said = append(said, prose.Count(n, "scheduled run")+" didn't start")
	}
	if d.Own != "" {
		said = append(said, "alsbot itself: "+d.Own)
	}
	if d.Late > time.Minute {
		said = append(said, "This report is "+prose.Duration(d.Late)+" late")
	}
	return said
}

// explains reports whether one of the cluster's problems already accounts for a run that didn't succeed.
func (d Day) explains(r Run) bool {
	// Lost contact is then the cluster's only problem. It explains failed reads, and no other run.
	if d.Contact.Lost() {
		return r.Cluster == d.Name && r.Effect == model.Read
	}
	return slices.Contains(d.Lost, r.ID) || d.hasItemOf(r.ID, machine.Unfinished)
}
