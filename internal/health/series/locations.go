package series

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/model/backups"
)

// copiesWithin is how long the copies of a backup may take.
const copiesWithin = time.Hour

// Location is how a series stands in one location of copies.
type Location struct {
	Place string `json:"place"`
	// Newest is the time of the newest verified backup that has a good copy there, within reach. It is zero if there is none.
	Newest time.Time `json:"newest,omitzero"`
	// Missing is the time of the first verified backup after that one. It is zero if no copy is missing.
	Missing time.Time `json:"missing,omitzero"`
}

// IsBehind reports whether the first missing copy has had its time. Newer backups don't give it more.
func (l Location) IsBehind(now time.Time) bool {
	return !l.Missing.IsZero() && now.Sub(l.Missing) >= copiesWithin
}

// Locate says how a series stands in some locations. records has its backups, the oldest first.
func Locate(records []backups.Archive, places []string) (all []Location) {
	for _, place := range places {
		l := Location{Place: strings.TrimSuffix(place, "/")}
		isHere := func(one backups.Copy) bool { return one.Dir() == l.Place && one.Good() && one.Away.IsZero() }
		for _, a := range records {
			switch {
			case a.Verdict != backups.Verified:
			case slices.ContainsFunc(a.Copies, isHere):
				l.Newest, l.Missing = a.At, time.Time{}
			case l.Missing.IsZero():
				l.Missing = a.At
			}
		}

		all = append(all, l)
	}

	return all
}

// Behind returns the locations that lack a copy for too long.
func (s State) Behind(now time.Time) []Location {
	return slices.DeleteFunc(slices.Clone(s.Locations), func(l Location) bool { return !l.IsBehind(now) })
}

// Copies counts the copies of the last good backup that are within reach, in the config's locations if it has any.
func (s State) Copies() (n int) {
	if s.Good != nil && len(s.Locations) == 0 {
		return s.Good.Reachable()
	}
	for _, l := range s.Locations {
		if s.Good != nil && !l.Newest.Before(s.Good.At) {
			n++
		}
	}
	return n
}
