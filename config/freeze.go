package config

import "time"

// Freeze is a span of days on which no change starts.
type Freeze struct {
	From         string   `koanf:"from"` // the first day: 2026-12-20, or 12-20 for every year
	To           string   `koanf:"to"`   // the last day
	Reason       string   `koanf:"reason"`
	Clusters     []string `koanf:"clusters"` // none means all
	AllowBackups bool     `koanf:"allow_backups"`
}

// Ends returns the end of the freeze if a time is in it, and else the zero time. Days are those of that time's zone.
func (f Freeze) Ends(at time.Time) time.Time {
	from, _ := parseDay(f.From)
	to, _ := parseDay(f.To)
	years := []int{0}
	if from.Year() == 0 {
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

func parseDay(text string) (time.Time, error) {
	if day, err := time.Parse("01-02", text); err == nil {
		return day, nil
	}
	return time.Parse(time.DateOnly, text)
}

func (f Freeze) check(r *report, p string, clusters []string) {
	const noDay = "%q isn't a day: write it like 2026-12-20, or 12-20 for every year"
	from, badFrom := parseDay(f.From)
	switch to, badTo := parseDay(f.To); {
	case badFrom != nil:
		r.add(p+".from", noDay, f.From)
	case badTo != nil:
		r.add(p+".to", noDay, f.To)
	case len(f.From) != len(f.To):
		r.add(p+".to", "write both days with their year, or both without")
	case from.Year() > 0 && to.Before(from):
		r.add(p+".to", "%s is before the first day, %s", f.To, f.From)
	}
	r.required(p+".reason", f.Reason)
	for i, name := range f.Clusters {
		r.cluster(at(p+".clusters", i), name, clusters)
	}
}
