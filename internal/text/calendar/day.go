// Package calendar reads a day as people write it: 2027-12-20, 20 Dec 2027, Dec 20, 2027, 20.12.2027 or 12/20/2027.
// It returns every reading and never chooses between them.
package calendar

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// ErrNoDay is the error of a text that has no reading. Like every error here, it continues a sentence that begins with the text.
var ErrNoDay = errors.New("isn't a day")

// Read returns the only reading of a text. If the text has several readings, the error lists them.
func Read(text string) (time.Time, error) {
	all := Readings(text)
	switch len(all) {
	case 0:
		return time.Time{}, ErrNoDay
	case 1:
		return all[0], nil
	}

	var names []string
	for _, d := range all {
		names = append(names, strings.TrimSuffix(d.Format("2 Jan 2006"), " 0000"))
	}

	return time.Time{}, fmt.Errorf("can mean %s", strings.Join(names, " or "))
}

// Yearly reports whether a reading was written without its year.
func Yearly(reading time.Time) bool { return reading.Year() == 0 }

// Begins returns the first moment of a day in a zone. That is 01:00 where a change of the clocks skips midnight.
func Begins(year int, month time.Month, day int, zone *time.Location) time.Time {
	t := time.Date(year, month, day, 0, 0, 0, 0, zone)
	if t.Day() != time.Date(year, month, day, 12, 0, 0, 0, zone).Day() { // time.Date has chosen the evening before
		_, t = t.ZoneBounds()
	}
	return t
}

var (
	// compact matches the basic form of ISO 8601, 20271220.
	compact = regexp.MustCompile(`^(\d{4})(\d\d)(\d\d)$`)
	// isoYearly matches a month and a day as ISO 8601 writes them, 12-20.
	isoYearly = regexp.MustCompile(`^(0\d|1[0-2])-\d\d$`)
	// shape matches numbers and words with separators between them. A day has no sign and no time.
	shape   = regexp.MustCompile(`^[a-z\d][a-z\d ,./-]*$`)
	part    = regexp.MustCompile(`\d+|[a-z]+`)
	ordinal = regexp.MustCompile(`(\d)(?:st|nd|rd|th)\b(?: of\b)?`)
)

// Readings returns the days that a text can mean, in order, each as midnight in UTC. A weekday in front must fit the day.
func Readings(text string) (all []time.Time) {
	text = ordinal.ReplaceAllString(strings.ToLower(strings.TrimSpace(text)), "$1")
	text = compact.ReplaceAllString(text, "$1-$2-$3")
	if !shape.MatchString(text) {
		return nil
	}

	parts := part.FindAllString(text, -1)
	weekday := ""
	for d := range time.Weekday(7) {
		if len(parts) == 4 && abbreviates(parts[0], d.String()) {
			parts = parts[1:]
			weekday = d.String()
		}
	}

	for _, order := range orders(text, parts) {
		d, ok := inOrder(parts, order)
		if ok && (weekday == "" || weekday == d.Weekday().String()) && !slices.ContainsFunc(all, d.Equal) {
			all = append(all, d)
		}
	}

	slices.SortFunc(all, time.Time.Compare)
	return all
}

// orders returns the orders in which the parts of a text may stand: d is the day, m the month and y the year.
func orders(text string, parts []string) []string {
	named := slices.IndexFunc(parts, func(p string) bool { return p[0] >= 'a' })
	switch {
	case len(parts) != 2 && len(parts) != 3:
		return nil
	case len(parts[0]) == 4 && named != 0:
		return []string{"ymd"}
	case named == 0, isoYearly.MatchString(text):
		return []string{"md", "mdy"}
	case named > 0:
		return []string{"dm", "dmy"}
	case strings.Contains(text, ".") && (len(parts[1]) == 1 || parts[1] <= "12"): // the countries that write dots put the day first
		return []string{"dm", "dmy"}
	}

	return []string{"dm", "md", "dmy", "mdy", "ymd"}
}

// inOrder reads the parts in one order. It reports whether the calendar has that day.
func inOrder(parts []string, order string) (time.Time, bool) {
	if len(parts) != len(order) {
		return time.Time{}, false
	}

	var year, month, day int
	for i, p := range parts {
		n, err := strconv.Atoi(p)
		switch {
		case order[i] == 'm' && err != nil:
			month = monthNamed(p)
		case err != nil:
			return time.Time{}, false
		case order[i] == 'y' && len(p) == 2:
			year = 2000 + n
		case order[i] == 'y' && len(p) == 4 && n > 0:
			year = n
		case order[i] == 'y', len(p) > 2:
			return time.Time{}, false
		case order[i] == 'm':
			month = n
		default:
			day = n
		}
	}

	d := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	return d, int(d.Month()) == month && d.Day() == day
}

// monthNamed returns the number of a month, or 0 for another word.
func monthNamed(word string) int {
	for m := time.January; m <= time.December; m++ {
		if abbreviates(word, m.String()) {
			return int(m)
		}
	}
	return 0
}

func abbreviates(word, name string) bool {
	return len(word) >= 3 && strings.HasPrefix(strings.ToLower(name), word)
}
