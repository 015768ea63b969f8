package config

import (
	"errors"
	"time"

	"alsbot/internal/text/calendar"
)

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

func (r *report) checkFreeze(c *Config, f Freeze, p string) {
	from, hasFrom := r.day(p+".from", f.From)
	switch to, hasTo := r.day(p+".to", f.To); {
	case !hasFrom || !hasTo:
	case calendar.Yearly(from) != calendar.Yearly(to):
		r.add(p+".to", "write both days with their year, or both without")
	case !calendar.Yearly(from) && to.Before(from):
		r.add(p+".to", "%s is before the first day, %s", to.Format("2 Jan 2006"), from.Format("2 Jan 2006"))
	}
	r.required(p+".reason", f.Reason)
	r.checkClusterList(c, p+".clusters", f.Clusters)
}
