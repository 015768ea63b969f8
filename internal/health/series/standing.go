package series

import (
	"fmt"
	"slices"
	"time"

	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// Fault is one thing that can be wrong with a series. The values are in the order in which a screen with little space names them.
type Fault int

// The faults. The zero value is none.
const (
	Fine        Fault = iota
	Failed            // The newest backup failed.
	Suspect           // The newest backup is suspect.
	Unloadable        // The newest backup didn't load in its rehearsal.
	OutOfReach        // restic couldn't open the repository of the last good backup.
	None              // No series has a good backup.
	Overdue           // There should be a newer good backup by now.
	Incomplete        // The newest backup is verified, and lacks data.
	Uncopied          // A location lacks a copy for too long.
	Unproven          // An older backup didn't load in its rehearsal, and no newer one has had a rehearsal.
	Unrehearsed       // Rehearsals have stopped.
)

// Faults contains all faults, in their order.
var Faults = []Fault{Failed, Suspect, Unloadable, OutOfReach, None, Overdue, Incomplete, Uncopied, Unproven, Unrehearsed}

// String returns the fault as a word for tables.
func (f Fault) String() string {
	return [...]string{"", "failed", "suspect", "unloadable", "unreachable", "none", "overdue", "incomplete", "uncopied", "doubtful",
		"unrehearsed"}[f]
}

// rehearsedWithin is the longest normal time between two rehearsals, which are usually monthly.
const rehearsedWithin = 40 * 24 * time.Hour

// Overview is the state of all backup series of a cluster at one time.
type Overview struct {
	Series []State
	Now    time.Time
	// Limit is backup.max_age.
	Limit time.Duration
	// Lacks is true if the cluster should have a good backup, and has none at all.
	Lacks bool
}

// Has reports whether the backups of one thing, such as a database, have a fault. s.Last is the state of the newest backup,
// and s.Good is the last good one. s.Unrestorable is the ID of a backup that failed its test restore (rehearsal), or "".
func (o Overview) Has(s State, f Fault) bool {
	switch f {
	case Failed:
		return s.Last == backups.Failed
	case Suspect:
		return s.Last == backups.Suspect
	case Unloadable:
		return s.Unrestorable != "" && s.Last != backups.Verified
	case OutOfReach:
		return s.Good != nil && s.Good.IsInUnreachableRepository()
	case None:
		return o.Lacks && s.Good == nil
	case Overdue:
		return s.IsOverdue(o.Now)
	case Incomplete:
		return s.Good != nil && s.Last == backups.Verified && s.Good.IsIncomplete()
	case Uncopied:
		return s.needsCopies() && len(s.Behind(o.Now)) > 0
	case Unproven:
		return s.Unrestorable != "" && s.Last == backups.Verified
	case Unrehearsed:
		passedLastRehearsal := s.Unrestorable == "" && !s.Rehearsed.IsZero()
		return passedLastRehearsal && o.Now.Sub(s.Rehearsed) > rehearsedWithin
	case Fine:
	}

	return false
}

// needsCopies reports whether there is a good backup that should be copied to the configured locations.
// A file that somebody once produced by hand needs no copies: no schedule makes it due, and it doesn't come from backup.sources.
func (s State) needsCopies() bool {
	if s.Good == nil {
		return false
	}
	return !s.Due.IsZero() || s.Good.Source != nil
}

// With returns the things that are backed up, such as databases, whose backups have one of some faults.
// If Overdue is the only fault given, the one that is overdue longest comes first.
func (o Overview) With(faults ...Fault) (affected []State) {
	for _, s := range o.Series {
		if o.hasAny(s, faults...) {
			affected = append(affected, s)
		}
	}
	if slices.Equal(faults, []Fault{Overdue}) {
		slices.SortStableFunc(affected, func(a, b State) int { return a.Due.Compare(b.Due) })
	}
	return affected
}

// Worst returns the first of Faults that any series has, and the series that have that fault. It returns Fine if no series has one.
func (o Overview) Worst() (Fault, []State) {
	for _, f := range Faults {
		if affected := o.With(f); len(affected) > 0 {
			return f, affected
		}
	}
	return Fine, nil
}

// IsCritical reports whether an overdue series has no good backup, or only one that is more than twice as old as allowed.
func (o Overview) IsCritical(s State) bool {
	return s.Good == nil || o.Now.Sub(s.Good.At) > 2*o.Limit
}

// Verified returns the series whose newest backup is verified, complete, within reach, and not overdue.
func (o Overview) Verified() (verified []State) {
	for _, s := range o.Series {
		isRecent := s.Last == backups.Verified && s.Good != nil && !s.IsOverdue(o.Now)
		if isRecent && !o.Has(s, OutOfReach) && !o.Has(s, Incomplete) {
			verified = append(verified, s)
		}
	}
	return verified
}

// Copies returns the lowest number of copies among the last good backups of all databases, paths and other things that are backed up.
// It ignores those that need no copies.
func (o Overview) Copies() int {
	var counts []int
	for _, s := range o.Series {
		if s.needsCopies() {
			counts = append(counts, s.Copies())
		}
	}
	if counts == nil {
		return 0
	}
	return slices.Min(counts)
}

// WithWatch makes sure that the backups of plain hosts can become overdue even without a schedule, when they come from cron or from people.
// If none of the states has a due time, the one with the newest backup becomes due when that backup is limit old.
// newest may be nil. The argument isn't changed.
func WithWatch(states []State, newest *backups.Archive, limit time.Duration) []State {
	hasDueTime := slices.ContainsFunc(states, func(s State) bool { return !s.Due.IsZero() })
	if hasDueTime || newest == nil || limit <= 0 {
		return states
	}

	i := slices.IndexFunc(states, func(s State) bool { return s.Good != nil && s.Good.Run == newest.Run })
	if i < 0 {
		return states
	}

	states = slices.Clone(states)
	states[i].Due = newest.At.Add(limit)
	return states
}

// Lateness says, as a clause, how overdue a series is.
func (o Overview) Lateness(s State) string {
	if s.Good == nil {
		return s.String() + " has no backup"
	}
	return fmt.Sprintf("the last backup of %s is %s old, the limit is %s", s, prose.Age(o.Now, s.Good.At), prose.Duration(o.Limit))
}

// StandsAlone reports whether a series is "the backup" of its cluster, so that texts needn't name it.
func (o Overview) StandsAlone(s State) bool { return s.IsWhole() || len(o.Series) == 1 }
