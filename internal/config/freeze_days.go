package config

import (
	"slices"
	"time"

	"alsbot/internal/text/calendar"
)

// This file computes the days of a freeze.

// Freeze is a span of days on which no change starts.
type Freeze struct {
	// From is the first day, such as 2026-12-20 or 20 Dec 2026. Without a year, the freeze is yearly.
	From     string   `koanf:"from"`
	To       string   `koanf:"to"` // To is the last day.
	Reason   string   `koanf:"reason"`
	Clusters []string `koanf:"clusters"` // An empty list means all clusters.
	// AllowBackups is nil if the config doesn't have the key. Call AllowsBackups.
	AllowBackups *bool `koanf:"allow_backups"`
}

// AllowsBackups reports whether backups go on during the freeze, as they do by default.
func (f Freeze) AllowsBackups() bool { return f.AllowBackups == nil || *f.AllowBackups }

// Covers reports whether the freeze applies to a cluster.
func (f Freeze) Covers(cluster string) bool {
	return len(f.Clusters) == 0 || slices.Contains(f.Clusters, cluster)
}

// Yearly reports whether the freeze comes again every year.
func (f Freeze) Yearly() bool {
	from, _ := calendar.Read(f.From)
	return calendar.Yearly(from)
}

// Ends returns the end of the freeze if at is within the freeze, and otherwise the zero time. Days are counted in the zone of at.
func (f Freeze) Ends(at time.Time) time.Time {
	if begin, end := f.Next(at); !at.Before(begin) {
		return end
	}
	return time.Time{}
}

// leapGap is how many years can lie between one 29 February and the next.
const leapGap = 8

// Next returns when the freeze, a span of days without changes, begins and ends: the span that contains a time, or else the next one.
// Both are zero if the freeze is over for good. Days are counted in the zone of that time.
func (f Freeze) Next(at time.Time) (begin, end time.Time) {
	from, _ := calendar.Read(f.From)
	to, _ := calendar.Read(f.To)

	// A day without its year is read in the year 0, which is a leap year. In other years, time.Date turns 29 February into 1 March.
	// That is the right day both for a beginning on 29 February and for the day after 28 February.
	dayAfter := to.AddDate(0, 0, 1)

	// These years are added to the year of the freeze's days, so they stay 0 if the days have a year.
	var firstYear, lastYear int
	if calendar.Yearly(from) {
		firstYear, lastYear = at.Year()-1, at.Year()+leapGap
	}

	yearsUntilEnd := 0
	if to.Before(from) { // The freeze spans New Year.
		yearsUntilEnd = 1
	}

	for year := firstYear; year <= lastYear; year++ {
		begin = calendar.Begins(year+from.Year(), from.Month(), from.Day(), at.Location())
		end = calendar.Begins(year+yearsUntilEnd+dayAfter.Year(), dayAfter.Month(), dayAfter.Day(), at.Location())
		if begin.Before(end) && at.Before(end) {
			return begin, end
		}
	}

	return time.Time{}, time.Time{}
}
