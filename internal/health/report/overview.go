package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Row is the health of a cluster in one line, for screens that list many clusters.
type Row struct {
	Name  string
	State State
	Rank  problem.Rank // Rank is the Rank of the cluster's Health.
	// Text is a clause with the worst problem, or with what is unknown. For a healthy cluster it names the work that waits, if any.
	Text string
	// Unreachable is when the contact was lost, and is zero for a reachable cluster. For an unreachable one, Text contains only the cause.
	Unreachable time.Time
	// Intended is true if the cluster has problems, and people chose all of them: a freeze, or maintenance mode.
	// With the state Good, it means that people muted all problems.
	Intended bool
	// Frozen and InMaintenance are true in those states, whatever else is wrong with the cluster.
	Frozen, InMaintenance bool

	isUrgent bool
}

// MaxHeadline is how many characters of a cluster's worst problem a list shows.
const MaxHeadline = 120

// Headline names a cluster's worst problem and counts the others. Without a problem, it says what is unknown, or "good".
func (h Health) Headline() string {
	switch h.State() {
	case Bad:
		return h.problemsHeadline()
	case Unknown:
		return strings.Join(h.Unknowns(), "; ")
	default:
		return "good"
	}
}

// problemsHeadline names the worst problem of a cluster that has at least one, and counts the others.
// It also names a drained machine, because that is easy to forget behind a worse problem.
func (h Health) problemsHeadline() string {
	text := printed.Printable(h.Problems[0].Text, MaxHeadline)
	others := slices.Clone(h.Problems[1:])

	drained := slices.IndexFunc(others, func(line problem.Line) bool { return line.Kind == problem.Drained })
	if drained >= 0 {
		text += "; " + printed.Printable(others[drained].Text, MaxHeadline)
		others = slices.Delete(others, drained, drained+1)
	}

	if more := countProblems(others); more > 0 {
		text += " (and " + prose.Count(more, "other problem") + ")"
	}
	return text
}

// countProblems counts the problems that some lines of a screen stand for. Problems with the same ID (Subject) count once.
func countProblems(lines []problem.Line) int {
	var problems []problem.Problem
	for _, line := range lines {
		problems = append(problems, line.All...)
	}
	return problem.Count(problems)
}

// Row returns the line of a cluster for screens that list many clusters. h is the cluster's health.
// The row is Intended if people chose all its problems, as with a freeze, or muted them.
func (c Cluster) Row(h Health) Row {
	row := Row{Name: c.Name, State: h.State(), Rank: h.Rank(), Text: h.Headline()}
	row.Intended = row.State == Bad && !NeedSomebody(h.Problems)
	row.Frozen = len(h.List.In(problem.OfFreeze).All) > 0
	row.InMaintenance = len(h.List.In(problem.OfMaintenance).All) > 0
	row.isUrgent = slices.ContainsFunc(h.Problems, func(line problem.Line) bool { return line.Level == problem.Urgent })

	muted := h.List.WithoutConsequences().At(problem.Known)
	switch {
	case row.State == Good && len(muted.All) > 0:
		row.Intended = true
		row.Text = printed.Printable(prose.Uncapitalized(muted.Lines()[0].Plainly(muted)), MaxHeadline)
	case h.Unreachable():
		row.Unreachable = c.Contact.Since
		row.Text = printed.Printable(c.Contact.Cause, MaxHeadline)
	case row.State == Good:
		row.Text = c.describeWaitingWork()
	}

	return row
}

// describeWaitingWork says when the waiting work of a healthy cluster will be done, or else how many patches wait.
// It returns "" if nothing waits.
func (c Cluster) describeWaitingWork() string {
	if plan := c.Forecast.Plan(0); plan != "" {
		return printed.Printable(plan, MaxHeadline)
	}
	if patches := c.Patches.patches(); patches != nil && patches.Waiting > 0 {
		return prose.Count(patches.Waiting, "patch") + " waiting"
	}
	return ""
}

// Compare orders rows, the worst first. During a freeze of all clusters, one that also has a small problem comes before the others.
func (r Row) Compare(other Row) int {
	return cmp.Or(cmp.Compare(r.Rank, other.Rank), cmp.Compare(r.orderInRank(), other.orderInRank()))
}

// Urgent reports whether the cluster is unreachable, has a run with an unknown outcome, or has something down.
func (r Row) Urgent() bool { return r.isUrgent }

// NeedsAttention reports whether the cluster has a problem that nobody chose.
func (r Row) NeedsAttention() bool { return r.State == Bad && !r.Intended }

// orderInRank returns a number that orders the clusters whose worst problems have the same rank. The worst has the lowest number.
// A row is Intended if people chose or muted all its problems.
func (r Row) orderInRank() int {
	switch {
	case r.Rank == problem.RankUnreachable:
		return 0
	case r.NeedsAttention():
		return 1
	case r.Intended:
		return 2
	case r.State == Unknown:
		return 3
	}

	return 4
}

// Tally counts clusters by their health, in one sentence. A cluster that is frozen or in maintenance mode counts as such even if
// it has a problem too.
func Tally(rows []Row) string {
	hasUnhealthy := slices.ContainsFunc(rows, func(r Row) bool { return r.State != Good || r.Intended })
	if len(rows) != 1 && !hasUnhealthy {
		return fmt.Sprintf("All %d clusters are healthy.", len(rows))
	}

	var parts []string
	count := func(label string, matches func(Row) bool) {
		n := 0
		for _, r := range rows {
			if matches(r) {
				n++
			}
		}
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, label))
		}
	}

	count("unreachable", func(r Row) bool { return r.Rank == problem.RankUnreachable })
	count("with a problem", func(r Row) bool { return r.Rank != problem.RankUnreachable && r.NeedsAttention() })
	count("frozen", func(r Row) bool { return r.Frozen })
	count("in maintenance mode", func(r Row) bool { return r.InMaintenance })
	count("unknown", func(r Row) bool { return r.State == Unknown })
	count("with a muted problem", func(r Row) bool { return r.State == Good && r.Intended })
	count("healthy", func(r Row) bool { return r.State == Good && !r.Intended })
	return prose.Count(len(rows), "cluster") + ": " + strings.Join(parts, ", ") + "."
}

// NeedSomebody reports whether somebody has to act on one of some lines.
func NeedSomebody(lines []problem.Line) bool {
	return slices.ContainsFunc(lines, func(line problem.Line) bool { return line.Level.NeedsPerson() })
}
