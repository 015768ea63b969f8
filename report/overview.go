package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/als/kato"
)

// Row is the health of a cluster in one line, for screens that list many clusters.
type Row struct {
	Name  string
	State State
	Rank  int // Rank is the Rank of the cluster's Health.
	// Text is a clause with the worst problem, or with what is unknown. For a healthy cluster it counts the waiting patches, if any.
	Text string
	// Unreachable is when the contact was lost, and is zero for a cluster that can be reached. Text then has only the cause.
	Unreachable time.Time
	// Intended is true if the cluster has problems, and people have chosen all of them: a freeze, or maintenance mode.
	Intended bool
}

// maxHeadline is how many characters of a cluster's worst problem a list shows.
const maxHeadline = 120

// Headline says a cluster's worst problem and counts the others. Without a problem, it says what is unknown, or "good".
func (h Health) Headline() string {
	switch h.State() {
	case Bad:
		worst := kato.Printable(h.Problems[0].Text, maxHeadline)
		if more := len(h.Problems) - 1; more > 0 {
			worst += " (and " + als.Count(more, "other problem") + ")"
		}
		return worst
	case Unknown:
		return strings.Join(h.Doubts(), "; ")
	default:
		return "good"
	}
}

// Row returns the line of a cluster whose health is h.
func (c Cluster) Row(h Health) Row {
	row := Row{Name: c.Name, State: h.State(), Rank: h.Rank(), Text: h.Headline()}
	row.Intended = row.State == Bad && !slices.ContainsFunc(h.Problems, func(about Concern) bool { return !about.Intended() })
	switch patches := c.Patches.patches(); {
	case h.Unreachable():
		row.Unreachable, row.Text = c.Contact.Since, kato.Printable(c.Contact.Cause, maxHeadline)
	case row.State == Good && patches != nil && patches.Waiting > 0:
		row.Text = als.Count(patches.Waiting, "patch") + " waiting"
	case row.State == Good:
		row.Text = ""
	}
	return row
}

// Compare orders rows, the worst first. During a freeze of all clusters, one that also has a small problem comes before the others.
func (r Row) Compare(other Row) int {
	return cmp.Or(cmp.Compare(r.Rank, other.Rank), cmp.Compare(r.class(), other.class()))
}

// Urgent reports whether the cluster is unreachable, has a run with an unknown outcome, or has roles down.
func (r Row) Urgent() bool { return r.Rank <= rankRoles }

// NeedsAttention reports whether the cluster has a problem that nobody has chosen.
func (r Row) NeedsAttention() bool { return r.State == Bad && !r.Intended }

// classWords has the words for each class of rows, the worst first.
var classWords = [...]string{"unreachable", "with a problem", "frozen or in maintenance", "unknown", "healthy"}

// class returns the index of a row's words in classWords.
func (r Row) class() int {
	return slices.Index([]bool{r.Rank == rankUnreachable, r.NeedsAttention(), r.Intended, r.State == Unknown, true}, true)
}

// Tally counts clusters by their health, in one sentence.
func Tally(rows []Row) string {
	var counts [len(classWords)]int
	for _, r := range rows {
		counts[r.class()]++
	}
	if counts[len(counts)-1] == len(rows) {
		return fmt.Sprintf("All %d clusters are healthy.", len(rows))
	}
	var parts []string
	for class, n := range counts {
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, classWords[class]))
		}
	}
	return als.Count(len(rows), "cluster") + ": " + strings.Join(parts, ", ") + "."
}
