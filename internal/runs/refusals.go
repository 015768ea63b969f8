package runs

import (
	"context"
	"fmt"
	"sync"
	"time"

	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// These limits keep a flood of refusals from growing the audit log. Within one window, refusals beyond the limits are only counted.
const (
	refusalWindow     = 10 * time.Minute
	refusalsPerPerson = 10
	maxRefusals       = 100
)

// Refusal is a command or a press of a button that was refused: nothing has
// changed.
type Refusal struct {
	By      Principal
	Run     string // Run is the run that was referred to, if it exists.
	Cluster string
	What    string // What is the command or the button.
	Why     string // Why is the answer that the person got.
}

// refusals merges repeated refusals of one person with the same subject and reason. The first is written at once. When the window
// is over, a second entry counts the repetitions.
type refusals struct {
	mu      sync.Mutex
	until   time.Time // until is the end of the window that the first refusal has opened.
	tallies []tally
	entries int // entries counts the entries written in this window.
}

// tally counts the refusals that have no entry of their own.
type tally struct {
	Refusal
	more int
	rest bool // rest is true for a tally of all refusals beyond the limits.
}

// Refused records a refusal, or counts it if it is in the log already. Most
// calls write nothing.
func (l *Ledger) Refused(ctx context.Context, f Refusal) error {
	f.What = auditlog.Cut(f.What, 300)
	f.Why = auditlog.Cut(f.Why, 600)
	f.Cluster = auditlog.Cut(f.Cluster, 100)
	f.Run = auditlog.Cut(f.Run, 100)
	return l.noteAll(ctx, l.refusals.count(f, time.Now()))
}

// FlushRefusals writes the counts of repeated refusals if their window is over. With all, it writes them in any case, as alsbot
// does when it stops.
func (l *Ledger) FlushRefusals(ctx context.Context, all bool) error {
	l.refusals.mu.Lock()
	entries := l.refusals.flush(time.Now(), all)
	l.refusals.mu.Unlock()
	return l.noteAll(ctx, entries)
}

func (l *Ledger) noteAll(ctx context.Context, entries []auditlog.Entry) error {
	if len(entries) == 0 {
		return nil
	}

	return l.st.Update(ctx, func(tx store.Tx) error {
		for _, en := range entries {
			if err := auditlog.Note(tx, en); err != nil {
				return err
			}
		}
		return nil
	})
}

// count counts one refusal and returns the entries that are due.
func (rs *refusals) count(f Refusal, now time.Time) (due []auditlog.Entry) {
	rs.mu.Lock()
	defer rs.mu.Unlock()

	const onlyIfDue = false
	due = rs.flush(now, onlyIfDue)
	if len(rs.tallies) == 0 {
		rs.until = now.Add(refusalWindow)
	}

	own := 0
	for i, t := range rs.tallies {
		// The handle isn't compared, because people can change it.
		if t.By.Source != f.By.Source || t.By.ID != f.By.ID {
			continue
		}
		own++
		t.By = f.By
		if t.Refusal == f || t.rest { // A tally with rest counts all of the person's refusals beyond the limits.
			rs.tallies[i].more++
			return due
		}
	}

	switch n := len(rs.tallies); {
	case own < refusalsPerPerson && rs.entries < maxRefusals:
		rs.entries++
		rs.tallies = append(rs.tallies, tally{Refusal: f})
		return append(due, f.entry(f.What+": "+f.Why))
	// Beyond the limits, each person gets one tally. When there are too many tallies, all other people share the last.
	case n < 2*maxRefusals:
		rs.tallies = append(rs.tallies, tally{Refusal{By: f.By, What: "other commands or presses"}, 1, true})
	case n == 2*maxRefusals:
		rs.tallies = append(rs.tallies, tally{Refusal{By: System, What: "commands or presses of other people"}, 1, true})
	default:
		rs.tallies[n-1].more++
	}

	return due
}

// flush ends a window that is over, or with all any window, and returns what it has counted beyond its entries.
func (rs *refusals) flush(now time.Time, all bool) (due []auditlog.Entry) {
	if !all && now.Before(rs.until) {
		return nil
	}

	for _, t := range rs.tallies {
		often := times(t.more) + " until " + now.UTC().Format("15:04 MST")
		if t.rest {
			due = append(due, t.entry(t.What+", "+often))
		} else if t.more > 0 {
			due = append(due, t.entry(often+": "+t.What+": "+t.Why))
		}
	}

	rs.tallies = nil
	rs.entries = 0
	return due
}

func times(n int) string {
	if n == 1 {
		return "once more"
	}
	return fmt.Sprintf("%d more times", n)
}

func (f Refusal) entry(detail string) auditlog.Entry {
	return auditlog.Entry{By: f.By, Action: auditlog.ActionRefused, Run: f.Run, Cluster: f.Cluster, Detail: detail}
}
