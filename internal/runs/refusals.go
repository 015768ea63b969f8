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
	maxTallies        = 2 * maxRefusals
)

// These limits, in bytes, keep the fields of one refusal from growing the audit log.
const (
	maxRefusalWhat = 300
	maxRefusalWhy  = 600
	maxRefusalName = 100 // This is for the name of a cluster, and the ID of a run.
)

// Refusal is a command or a press of a button that was refused. Nothing changed.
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
	until   time.Time // until is the end of the window that the first refusal opened.
	tallies []tally
	entries int // entries counts the entries written in this window.
}

// tally counts the refusals that have no entry of their own.
type tally struct {
	Refusal
	unlogged   int  // unlogged counts those refusals.
	isOverflow bool // isOverflow is true for a tally of any refusals beyond the limits, rather than of the repetitions of one.
}

// Refused records in the audit log that a person's command or button press was refused. A repetition is only counted, and written
// later, so most calls write nothing.
func (l *Ledger) Refused(ctx context.Context, refusal Refusal) error {
	refusal.What = auditlog.Cut(refusal.What, maxRefusalWhat)
	refusal.Why = auditlog.Cut(refusal.Why, maxRefusalWhy)
	refusal.Cluster = auditlog.Cut(refusal.Cluster, maxRefusalName)
	refusal.Run = auditlog.Cut(refusal.Run, maxRefusalName)
	return l.noteAll(ctx, l.refusals.count(refusal, time.Now()))
}

// FlushRefusals writes the counts of repeated refusals to the audit log if their window is over. With force, it writes them in any
// case, as alsbot does when it stops.
func (l *Ledger) FlushRefusals(ctx context.Context, force bool) error {
	l.refusals.mu.Lock()
	entries := l.refusals.flush(time.Now(), force)
	l.refusals.mu.Unlock()
	return l.noteAll(ctx, entries)
}

// noteAll appends entries to the audit log in one transaction. It opens no transaction if there are no entries.
func (l *Ledger) noteAll(ctx context.Context, entries []auditlog.Entry) error {
	if len(entries) == 0 {
		return nil
	}

	return l.st.Update(ctx, func(tx store.Tx) error {
		for _, entry := range entries {
			if err := auditlog.Note(tx, entry); err != nil {
				return err
			}
		}
		return nil
	})
}

// count counts one refused command, and keeps a flood of them from growing the audit log. Refusals are tallied for a window of ten
// minutes. count returns the audit entries that are due: the tallies of a window that is over, and the refusal's own entry unless it is
// a repetition or beyond the limits.
func (rs *refusals) count(refusal Refusal, now time.Time) (due []auditlog.Entry) {
	rs.mu.Lock()
	defer rs.mu.Unlock()

	const force = false
	due = rs.flush(now, force)
	if len(rs.tallies) == 0 {
		rs.until = now.Add(refusalWindow)
	}

	numOfPerson := 0
	for i, t := range rs.tallies {
		// The handle isn't compared, because people can change it.
		if t.By.Source != refusal.By.Source || t.By.ID != refusal.By.ID {
			continue
		}

		numOfPerson++
		earlier := t.Refusal
		earlier.By = refusal.By
		// A person with an overflow tally is already beyond the limits, so any further refusal is counted there.
		if earlier == refusal || t.isOverflow {
			rs.tallies[i].unlogged++
			return due
		}
	}

	if numOfPerson >= refusalsPerPerson || rs.entries >= maxRefusals {
		rs.countOverflow(refusal.By)
		return due
	}

	rs.entries++
	rs.tallies = append(rs.tallies, tally{Refusal: refusal})
	return append(due, refusal.entry(refusal.What+": "+refusal.Why))
}

// countOverflow counts a person's first refused command beyond the limit of audit entries. Each person gets one counter, a tally, for
// all such refusals. When there are too many tallies, all further people share the last one. The caller holds rs.mu.
func (rs *refusals) countOverflow(by Principal) {
	switch numTallies := len(rs.tallies); {
	case numTallies < maxTallies:
		ofPerson := Refusal{By: by, What: "other commands or presses"}
		rs.tallies = append(rs.tallies, tally{Refusal: ofPerson, unlogged: 1, isOverflow: true})
	case numTallies == maxTallies:
		ofOthers := Refusal{By: System, What: "commands or presses of other people"}
		rs.tallies = append(rs.tallies, tally{Refusal: ofOthers, unlogged: 1, isOverflow: true})
	default:
		rs.tallies[numTallies-1].unlogged++
	}
}

// flush ends the period in which repeated refusals of commands are only counted, if it is over, or in any case with force.
// It returns the audit entries that report those counts. The caller holds rs.mu.
func (rs *refusals) flush(now time.Time, force bool) (due []auditlog.Entry) {
	if !force && now.Before(rs.until) {
		return nil
	}

	for _, t := range rs.tallies {
		howOften := moreTimes(t.unlogged) + " until " + now.UTC().Format("15:04 MST")
		if t.isOverflow {
			due = append(due, t.entry(t.What+", "+howOften))
		} else if t.unlogged > 0 {
			due = append(due, t.entry(howOften+": "+t.What+": "+t.Why))
		}
	}

	rs.tallies = nil
	rs.entries = 0
	return due
}

// moreTimes describes a number of repetitions in words.
func moreTimes(n int) string {
	if n == 1 {
		return "once more"
	}
	return fmt.Sprintf("%d more times", n)
}

// entry returns the audit entry for a refusal, with the given text as its detail.
func (r Refusal) entry(detail string) auditlog.Entry {
	return auditlog.Entry{By: r.By, Action: auditlog.ActionRefused, Run: r.Run, Cluster: r.Cluster, Detail: detail}
}
