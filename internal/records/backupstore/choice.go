package backupstore

import (
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model/backups"
)

// The health report lists the exports of the last ExportsBack, and the errors that checks found in the last TroubleBack.
const (
	ExportsBack = 30 * 24 * time.Hour
	TroubleBack = 24 * time.Hour
)

// choice picks the records that the health report needs. The report is the same with those records as with all records.
type choice struct {
	now    time.Time
	series map[string]*series
	recent []string // recent contains the keys of the records that are chosen because they are recent.
}

// series contains the keys of the records that matter in one series of backups.
type series struct {
	// byRole contains the key of each chosen record by the reason why it matters, such as "last good".
	byRole map[string]string
	// lastRehearsed is the time of the latest rehearsal so far.
	lastRehearsed time.Time
	// lastLocations contains the locations in which the last verified backup so far has a copy.
	lastLocations []string
}

// add decides whether the health report needs the next record of a cluster's backups. The records must come oldest first. Most count
// only within their series, such as the backups of one database on one host. Recent exports and recent errors always count.
func (c *choice) add(key string, b backups.Archive) {
	name := b.Series()
	if b.File == "" { // An ALS export has no File. The report tells exports apart by the machine that made them.
		name += " " + strings.Join(b.Core, " ")
	}

	if c.series[name] == nil {
		c.series[name] = &series{byRole: map[string]string{"first": key}}
	}
	c.series[name].add(key, b)

	now := c.now.Add(-time.Hour) // The health report may ask for a time that is a little earlier.
	isRecentExport := b.Whole() && b.Verdict == backups.Verified && now.Sub(b.At) < ExportsBack
	if isRecentExport || b.ReadingTrouble(now.Add(-TroubleBack)) != "" {
		c.recent = append(c.recent, key)
	}
}

// add notes why the health report may need the next backup of a series, such as the backups of one database on one host. Each reason
// is a role, such as "last good". The records come oldest first, so a record replaces the previous one in a role.
// A rehearsal is a test restore.
func (s *series) add(key string, b backups.Archive) {
	s.byRole["last"] = key
	if !b.Selective { // Only a full run shows which series a host has.
		s.byRole["last of a full run"] = key
	}
	if b.Good() {
		s.byRole["last good"] = key
	}
	if b.Scheduled || b.Verdict != backups.Failed { // This leaves out only a failed attempt by a person.
		s.byRole["last that was meant"] = key
	}

	if b.FailedRehearsal() || !b.Restored.IsZero() {
		s.byRole["last with a rehearsal"] = key
	}
	if b.Restored.After(s.lastRehearsed) {
		s.lastRehearsed = b.Restored
		s.byRole["last rehearsed"] = key
	}

	if b.Verdict == backups.Verified {
		s.addVerified(key, b)
	}
}

// addVerified notes why the health report may need the next verified backup of a series, such as the backups of one database.
// For each location of copies, the report needs the last backup with a copy there. It also needs the backup after that one, which says
// since when the location is behind. Each such reason is a role. The records come oldest first.
func (s *series) addVerified(key string, b backups.Archive) {
	if s.byRole["first verified"] == "" {
		s.byRole["first verified"] = key
	}

	// If this backup has a copy in the location too, the next verified backup takes over this role.
	for _, location := range s.lastLocations {
		s.byRole["first without a copy in "+location] = key
	}

	s.lastLocations = nil
	for _, backupCopy := range b.GoodCopies() {
		// Away is set while the location is unreachable.
		if backupCopy.Away.IsZero() {
			s.byRole["last in "+backupCopy.Dir()] = key
			s.lastLocations = append(s.lastLocations, backupCopy.Dir())
		}
	}
}

// keys returns the keys of the chosen records, sorted.
func (c *choice) keys() []string {
	keys := c.recent
	for _, s := range c.series {
		keys = slices.AppendSeq(keys, maps.Values(s.byRole))
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
