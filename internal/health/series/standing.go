package series

import (
	"fmt"
	"slices"
	"time"

	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// Fault is one way in which a series can be in trouble. The values are in the order in which a screen with little room names them.
type Fault int

// The faults. The zero value is none.
const (
	Fine        Fault = iota
	Failed            // The newest backup has failed.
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

// Faults has all faults, in their order.
var Faults = []Fault{Failed, Suspect, Unloadable, OutOfReach, None, Overdue, Incomplete, Uncopied, Unproven, Unrehearsed}

// String returns the fault as a word for tables.
func (f Fault) String() string {
	return [...]string{"", "failed", "suspect", "unloadable", "unreachable", "none", "overdue", "incomplete", "uncopied", "doubtful",
		"unrehearsed"}[f]
}

// rehearsedWithin is the longest normal time between two rehearsals, which are usually monthly.
const rehearsedWithin = 40 * 24 * time.Hour

// Overview is how the backups of a cluster stand at one time.
type Overview struct {
	Series []State
	Now    time.Time
	// Limit is backup.max_age.
	Limit time.Duration
	// Lacks is true if the cluster should have a good backup, and has none at all.
	Lacks bool
}

// Has reports whether a series has a fault.
func (st Overview) Has(s State, f Fault) bool {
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
		return st.Lacks && s.Good == nil
	case Overdue:
		return s.IsOverdue(st.Now)
	case Incomplete:
		return s.Good != nil && s.Last == backups.Verified && s.Good.IsIncomplete()
	case Uncopied: // A file that somebody has once produced by hand needs no copy.
		return s.Good != nil && (!s.Due.IsZero() || s.Good.Source != nil) && len(s.Behind(st.Now)) > 0
	case Unproven:
		return s.Unrestorable != "" && s.Last == backups.Verified
	case Unrehearsed:
		return s.Unrestorable == "" && !s.Rehearsed.IsZero() && st.Now.Sub(s.Rehearsed) > rehearsedWithin
	case Fine:
	}

	return false
}

// With returns the series that have one of some faults. Of overdue series, the one that is overdue longest comes first.
func (st Overview) With(faults ...Fault) (found []State) {
	for _, s := range st.Series {
		if slices.ContainsFunc(faults, func(f Fault) bool { return st.Has(s, f) }) {
			found = append(found, s)
		}
	}
	if slices.Equal(faults, []Fault{Overdue}) {
		slices.SortStableFunc(found, func(a, b State) int { return a.Due.Compare(b.Due) })
	}
	return found
}

// Worst returns the first of Faults that a series has, and the series that have it.
func (st Overview) Worst() (Fault, []State) {
	for _, f := range Faults {
		if found := st.With(f); len(found) > 0 {
			return f, found
		}
	}
	return Fine, nil
}

// IsCritical reports whether an overdue series has no good backup, or one of twice the age that is allowed.
func (st Overview) IsCritical(s State) bool {
	return s.Good == nil || st.Now.Sub(s.Good.At) > 2*st.Limit
}

// Verified returns the series whose newest backup is verified, complete, within reach, and not overdue.
func (st Overview) Verified() (verified []State) {
	for _, s := range st.Series {
		isRecent := s.Last == backups.Verified && s.Good != nil && !s.IsOverdue(st.Now)
		if isRecent && !st.Has(s, OutOfReach) && !st.Has(s, Incomplete) {
			verified = append(verified, s)
		}
	}
	return verified
}

// Copies returns the lowest number of copies that the last good backup of a series has.
func (st Overview) Copies() int {
	var counts []int
	for _, s := range st.Series {
		if s.Good != nil && (!s.Due.IsZero() || s.Good.Source != nil) {
			counts = append(counts, s.Copies())
		}
	}
	if counts == nil {
		return 0
	}
	return slices.Min(counts)
}

// WithWatch returns the series of plain hosts, of which one at least has a due time. Without any schedule, backups may come from
// cron or from people, and the newest one is due by the limit.
func WithWatch(all []State, newest *backups.Archive, limit time.Duration) []State {
	i := slices.IndexFunc(all, func(s State) bool { return s.Good != nil && newest != nil && s.Good.Run == newest.Run })
	if i >= 0 && limit > 0 && !slices.ContainsFunc(all, func(s State) bool { return !s.Due.IsZero() }) {
		all = slices.Clone(all)
		all[i].Due = newest.At.Add(limit)
	}
	return all
}

// Lateness says, as a clause, how overdue a series is.
func (st Overview) Lateness(s State) string {
	if s.Good == nil {
		return s.String() + " has no backup"
	}
	return fmt.Sprintf("the last backup of %s is %s old, the limit is %s", s, prose.Age(st.Now, s.Good.At), prose.Duration(st.Limit))
}

// StandsAlone reports whether a series is "the backup" of its cluster, so that texts needn't name it.
func (st Overview) StandsAlone(s State) bool { return s.IsWhole() || len(st.Series) == 1 }
