package series

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/model/backups"
)

// copiesWithin is how long the copies of a backup may take.
const copiesWithin = time.Hour

// Location is the state of a series' copies in one location.
type Location struct {
	Place string `json:"place"`
	// Newest is the time of the newest verified backup that has a good copy there, within reach. It is zero if there is none.
	Newest time.Time `json:"newest,omitzero"`
	// Missing is the time of the first verified backup after the one of Newest. It is zero if no copy is missing.
	Missing time.Time `json:"missing,omitzero"`
}

// IsBehind reports whether the first missing copy is overdue. Newer backups don't extend its time.
func (l Location) IsBehind(now time.Time) bool {
	return !l.Missing.IsZero() && now.Sub(l.Missing) >= copiesWithin
}

// Locate says for each location of copies, such as a bucket, which is the newest backup with a good copy there, and since when
// a copy is missing. records contains the backups of one thing, such as a database, the oldest first.
func Locate(records []backups.Archive, places []string) (locations []Location) {
	for _, place := range places {
		location := Location{Place: strings.TrimSuffix(place, "/")}
		// Away is set while the location is unreachable.
		isUsableHere := func(c backups.Copy) bool { return c.Dir() == location.Place && c.Good() && c.Away.IsZero() }

		for _, backup := range records {
			if backup.Verdict != backups.Verified {
				continue
			}

			if slices.ContainsFunc(backup.Copies, isUsableHere) {
				location.Newest, location.Missing = backup.At, time.Time{}
			} else if location.Missing.IsZero() {
				location.Missing = backup.At
			}
		}

		locations = append(locations, location)
	}

	return locations
}

// Behind returns the locations that have lacked a copy for too long.
func (s State) Behind(now time.Time) (behind []Location) {
	for _, location := range s.Locations {
		if location.IsBehind(now) {
			behind = append(behind, location)
		}
	}
	return behind
}

// Copies counts the copies of the last good backup that are within reach. If the config has locations, only copies in those count.
func (s State) Copies() (n int) {
	if s.Good == nil {
		return 0
	}
	if len(s.Locations) == 0 {
		return s.Good.Reachable()
	}

	for _, location := range s.Locations {
		if !location.Newest.Before(s.Good.At) {
			n++
		}
	}
	return n
}
