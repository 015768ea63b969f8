package config

import (
	"errors"
	"time"

	"alsbot/internal/calendar"
)

// Freeze is a span of days on which no change starts.
type Freeze struct {
	From         string   `koanf:"from"` // the first day: 2026-12-20 or 20 Dec 2026; without a year, that of every year
	To           string   `koanf:"to"`   // the last day
	Reason       string   `koanf:"reason"`
	Clusters     []string `koanf:"clusters"` // none means all
	AllowBackups bool     `koanf:"allow_backups"`
}

// Ends returns the end of the freeze if a time is in it, and else the zero time. Days are those of that time's zone.
func (f Freeze) Ends(at time.Time) time.Time {
	from, _ := calendar.Read(f.From)
	to, _ := calendar.Read(f.To)
	years := []int{0}
	if calendar.Yearly(from) {
		years = []int{at.Year() - 1, at.Year()}
	}
	for _, year := range years {
		begin := time.Date(year+from.Year(), from.Month(), from.Day(), 0, 0, 0, 0, at.Location())
		if to.Before(from) { // over New Year
			year++
		}
		if end := time.Date(year+to.Year(), to.Month(), to.Day()+1, 0, 0, 0, 0, at.Location()); !at.Before(begin) && at.Before(end) {
			return end
		}
	}
	return time.Time{}
}

// day reads a day. It reports a text that has no reading, or several.
func (r *report) day(p, text string) (d time.Time, ok bool) {
	d, err := calendar.Read(text)
	if errors.Is(err, calendar.ErrNoDay) {
		r.add(p, "%s %v: write it like 2026-12-20 or 20 Dec 2026, or like 20 Dec for every year", shown(text), err)
	} else if err != nil {
		r.add(p, "%s %v: write the one that you mean", shown(text), err)
	}
	return d, err == nil
}

func (f Freeze) check(r *report, p string, clusters []string) {
	from, hasFrom := r.day(p+".from", f.From)
	switch to, hasTo := r.day(p+".to", f.To); {
	case !hasFrom || !hasTo:
	case calendar.Yearly(from) != calendar.Yearly(to):
		r.add(p+".to", "write both days with their year, or both without")
	case !calendar.Yearly(from) && to.Before(from):
		r.add(p+".to", "%s is before the first day, %s", to.Format("2 Jan 2006"), from.Format("2 Jan 2006"))
	}
	r.required(p+".reason", f.Reason)
	for i, name := range f.Clusters {
		r.cluster(at(p+".clusters", i), name, clusters)
	}
}
