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
	// Text is a clause with the worst problem, or with what is unknown. For a healthy cluster it has the work that waits, if any.
	Text string
	// Unreachable is when the contact was lost, and is zero for a cluster that can be reached. Text then has only the cause.
	Unreachable time.Time
	// Intended is true if the cluster has problems, and people have chosen all of them: a freeze, or maintenance mode.
	// With the state Good, it says that they have muted them.
	Intended bool
	// Frozen and InMaintenance are true in those states, whatever else is wrong with the cluster.
	Frozen, InMaintenance bool

	isUrgent bool
}

// MaxHeadline is how many characters of a cluster's worst problem a list shows.
const MaxHeadline = 120

// Headline says a cluster's worst problem and counts the others. Without a problem, it says what is unknown, or "good".
func (h Health) Headline() string {
	switch h.State() {
	case Bad:
		worst := printed.Printable(h.Problems[0].Text, MaxHeadline)
		others := slices.Clone(h.Problems[1:])
		// A drained machine is easy to forget, so no worse problem hides it.
		if i := slices.IndexFunc(others, func(line problem.Line) bool { return line.Kind == problem.Drained }); i >= 0 {
			worst += "; " + printed.Printable(others[i].Text, MaxHeadline)
			others = slices.Delete(others, i, i+1)
		}

		if more := countIn(others); more > 0 {
			worst += " (and " + prose.Count(more, "other problem") + ")"
		}
		return worst
	case Unknown:
		return strings.Join(h.Unknowns(), "; ")
	default:
		return "good"
	}
}

// countIn counts the problems of some lines.
func countIn(lines []problem.Line) int {
	var all []problem.Problem
	for _, line := range lines {
		all = append(all, line.All...)
	}
	return problem.Count(all)
}

// Row returns the line of a cluster whose health is h.
func (c Cluster) Row(h Health) Row {
	row := Row{Name: c.Name, State: h.State(), Rank: h.Rank(), Text: h.Headline()}
	row.Intended = row.State == Bad && !NeedSomebody(h.Problems)
	row.Frozen = len(h.List.In(problem.OfFreeze).All) > 0
	row.InMaintenance = len(h.List.In(problem.OfMaintenance).All) > 0
	row.isUrgent = slices.ContainsFunc(h.Problems, func(line problem.Line) bool { return line.Level == problem.Urgent })
	known := h.List.WithoutConsequences().At(problem.Known)

	switch patches := c.Patches.patches(); {
	case row.State == Good && len(known.All) > 0:
		row.Intended = true
		row.Text = printed.Printable(prose.Uncapitalized(known.Lines()[0].Plainly(known)), MaxHeadline)
	case h.Unreachable():
		row.Unreachable = c.Contact.Since
		row.Text = printed.Printable(c.Contact.Cause, MaxHeadline)
	case row.State == Good && c.Forecast.Plan(0) != "":
		row.Text = printed.Printable(c.Forecast.Plan(0), MaxHeadline)
	case row.State == Good && patches != nil && patches.Waiting > 0:
		row.Text = prose.Count(patches.Waiting, "patch") + " waiting"
	case row.State == Good:
		row.Text = ""
	}

	return row
}

// Compare orders rows, the worst first. During a freeze of all clusters, one that also has a small problem comes before the others.
func (r Row) Compare(other Row) int {
	return cmp.Or(cmp.Compare(r.Rank, other.Rank), cmp.Compare(r.class(), other.class()))
}

// Urgent reports whether the cluster is unreachable, has a run with an unknown outcome, or has something down.
func (r Row) Urgent() bool { return r.isUrgent }

// NeedsAttention reports whether the cluster has a problem that nobody has chosen.
func (r Row) NeedsAttention() bool { return r.State == Bad && !r.Intended }

// class orders the rows of one rank, the worst first.
func (r Row) class() int {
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
	if len(rows) != 1 && !slices.ContainsFunc(rows, func(r Row) bool { return r.State != Good || r.Intended }) {
		return fmt.Sprintf("All %d clusters are healthy.", len(rows))
	}

	var parts []string
	count := func(words string, is func(Row) bool) {
		n := 0
		for _, r := range rows {
			if is(r) {
				n++
			}
		}
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, words))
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
