package backupstore

import (
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model/backups"
)

// Health lists the exports of the last ExportsBack, and what readings have found wrong in the last TroubleBack.
const (
	ExportsBack = 30 * 24 * time.Hour
	TroubleBack = 24 * time.Hour
)

// choice picks the records that health needs. Health gives the same result with them as with all records.
type choice struct {
	now    time.Time
	series map[string]*series
	recent []string
}

// series has the keys of the records that matter in one series.
type series struct {
	byRole    map[string]string
	rehearsed time.Time
	// unfollowed has the locations in which the last verified backup so far has a copy.
	unfollowed []string
}

// add takes the records of one cluster, the oldest first.
func (c *choice) add(key string, b backups.Archive) {
	name := b.Series()
	if b.File == "" { // Health tells the exports of different cores apart.
		name += " " + strings.Join(b.Core, " ")
	}

	s := c.series[name]
	if s == nil {
		s = &series{byRole: map[string]string{"first": key}}
		c.series[name] = s
	}

	isVerified := b.Verdict == backups.Verified
	keepIf := func(role string, holds bool) {
		if holds {
			s.byRole[role] = key
		}
	}

	keepIf("last", true)
	keepIf("last good", b.Good())
	keepIf("last that was meant", b.Scheduled || b.Verdict != backups.Failed)
	keepIf("last with a rehearsal", b.FailedRehearsal() || !b.Restored.IsZero())
	keepIf("first verified", isVerified && s.byRole["first verified"] == "")
	if b.Restored.After(s.rehearsed) {
		s.rehearsed = b.Restored
		s.byRole["last rehearsed"] = key
	}

	if isVerified {
		for _, location := range s.unfollowed {
			s.byRole["first without a copy in "+location] = key
		}
		s.unfollowed = nil
		for _, one := range b.GoodCopies() {
			if one.Away.IsZero() {
				s.byRole["last in "+one.Dir()] = key
				s.unfollowed = append(s.unfollowed, one.Dir())
			}
		}
	}

	now := c.now.Add(-time.Hour) // Health may ask for a time that is a little earlier.
	if (b.Whole() && isVerified && now.Sub(b.At) < ExportsBack) || b.ReadingTrouble(now.Add(-TroubleBack)) != "" {
		c.recent = append(c.recent, key)
	}
}

// keys returns the keys of the chosen records, sorted.
func (c *choice) keys() []string {
	all := c.recent
	for _, s := range c.series {
		all = slices.AppendSeq(all, maps.Values(s.byRole))
	}
	slices.Sort(all)
	return slices.Compact(all)
}
