package config

import (
	"errors"
	"time"

	"alsbot/internal/text/calendar"
)

// parseDay reads the date at key. If the text is no date, or could mean several dates, it reports a mistake and returns false.
func (r *report) parseDay(key, text string) (day time.Time, ok bool) {
	day, err := calendar.Read(text)
	if errors.Is(err, calendar.ErrNoDay) {
		r.add(key, "%s %v: write it like 2026-12-20 or 20 Dec 2026, or like 20 Dec for every year", shown(text), err)
	} else if err != nil {
		r.add(key, "%s %v: write the one that you mean", shown(text), err)
	}
	return day, err == nil
}

// checkFreeze checks the freeze at key, which is a span of days on which no change starts. Days without a year may be in any order,
// because a yearly freeze may span New Year.
func (r *report) checkFreeze(c *Config, f Freeze, key string) {
	from, hasFrom := r.parseDay(key+".from", f.From)
	to, hasTo := r.parseDay(key+".to", f.To)
	switch {
	case !hasFrom || !hasTo: // parseDay has reported the mistake.
	case calendar.Yearly(from) != calendar.Yearly(to):
		r.add(key+".to", "write both days with their year, or both without")
	case !calendar.Yearly(from) && to.Before(from):
		r.add(key+".to", "%s is before the first day, %s", to.Format("2 Jan 2006"), from.Format("2 Jan 2006"))
	}

	r.required(key+".reason", f.Reason)
	r.checkClusterList(c, key+".clusters", f.Clusters)
}
