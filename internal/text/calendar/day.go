// Package calendar reads a day as people write it: 2027-12-20, 20 Dec 2027, Dec 20, 2027, 20.12.2027 or 12/20/2027.
// A text may have several readings, which are the days that it can mean. The package returns them all, and never chooses between them.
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

// Read returns the day that a text such as "20 Dec 2027" means. If it can mean several days, as "3/4/2027" can, the error lists them.
func Read(text string) (time.Time, error) {
	readings := Readings(text)
	switch len(readings) {
	case 0:
		return time.Time{}, ErrNoDay
	case 1:
		return readings[0], nil
	}

	var names []string
	for _, day := range readings {
		name := day.Format("2 Jan 2006")
		names = append(names, strings.TrimSuffix(name, " 0000")) // A day that was written without a year has the year 0.
	}

	return time.Time{}, fmt.Errorf("can mean %s", strings.Join(names, " or "))
}

// Yearly reports whether a reading was written without its year.
func Yearly(reading time.Time) bool { return reading.Year() == 0 }

// Begins returns the first moment of a day in a zone. That is 01:00 where a change of the clocks skips midnight.
func Begins(year int, month time.Month, day int, zone *time.Location) time.Time {
	start := time.Date(year, month, day, 0, 0, 0, 0, zone)
	noon := time.Date(year, month, day, 12, 0, 0, 0, zone)
	if start.Day() != noon.Day() { // Midnight doesn't exist, and time.Date chose the evening before.
		_, start = start.ZoneBounds()
	}
	return start
}

var (
	// compact matches the basic form of ISO 8601, 20271220.
	compact = regexp.MustCompile(`^(\d{4})(\d\d)(\d\d)$`)
	// isoYearly matches a month and a day as ISO 8601 writes them, 12-20.
	isoYearly = regexp.MustCompile(`^(0\d|1[0-2])-\d\d$`)
	// shape matches numbers and words with separators between them. A day has no sign and no time.
	shape = regexp.MustCompile(`^[a-z\d][a-z\d ,./-]*$`)
	// part matches one number or word.
	part = regexp.MustCompile(`\d+|[a-z]+`)
	// ordinal matches the end of "20th" or "20th of". Its group is the last digit.
	ordinal = regexp.MustCompile(`(\d)(?:st|nd|rd|th)\b(?: of\b)?`)
)

// Readings returns all days that a text can mean, in order, each as midnight in UTC. "3/4/2027" gives 4 March and 3 April. A day without
// a year has the year 0. A weekday in front must fit the day.
func Readings(text string) (days []time.Time) {
	text = strings.ToLower(strings.TrimSpace(text))
	text = ordinal.ReplaceAllString(text, "$1")
	text = compact.ReplaceAllString(text, "$1-$2-$3")
	if !shape.MatchString(text) {
		return nil
	}

	// The parts are the text's numbers and words. Each order, such as "dmy", is one way to take them as day, month and year.
	weekday, parts := cutWeekday(part.FindAllString(text, -1))
	for _, order := range orders(text, parts) {
		day, ok := inOrder(parts, order)
		if !ok {
			continue
		}

		fitsWeekday := weekday == "" || weekday == day.Weekday().String()
		if fitsWeekday && !slices.ContainsFunc(days, day.Equal) {
			days = append(days, day)
		}
	}

	slices.SortFunc(days, time.Time.Compare)
	return days
}

// cutWeekday removes a weekday from the front of a date's numbers and words (parts), as in "mon 20 dec 2027". It returns the weekday's
// full name, or "" if there is none. A weekday is recognized only before three further parts: a day, a month and a year.
func cutWeekday(parts []string) (weekday string, rest []string) {
	if len(parts) != 4 {
		return "", parts
	}

	for d := time.Sunday; d <= time.Saturday; d++ {
		if abbreviates(parts[0], d.String()) {
			return d.String(), parts[1:]
		}
	}
	return "", parts
}

// orders returns the orders in which a written date may give its day (d), month (m) and year (y). "20 dec 2027" gives "dm" and "dmy",
// and the caller drops an order of the wrong length. parts are the text's numbers and lower-case words.
func orders(text string, parts []string) []string {
	if len(parts) != 2 && len(parts) != 3 {
		return nil
	}

	isWord := func(p string) bool { return p[0] >= 'a' }
	monthNameAt := slices.IndexFunc(parts, isWord)
	beginsWithYear := len(parts[0]) == 4 && monthNameAt != 0
	secondMayBeMonth := len(parts[1]) == 1 || parts[1] <= "12"

	switch {
	case beginsWithYear:
		return []string{"ymd"}
	case monthNameAt == 0, isoYearly.MatchString(text):
		return []string{"md", "mdy"}
	case monthNameAt > 0:
		return []string{"dm", "dmy"}
	case strings.Contains(text, ".") && secondMayBeMonth: // The countries that write dots put the day first.
		return []string{"dm", "dmy"}
	}

	return []string{"dm", "md", "dmy", "mdy", "ymd"}
}

// inOrder reads a date's numbers and words (parts) in one order, such as "dmy" for day, month and year. It reports whether they make a
// day that exists. Without a year in the order, the year is 0.
func inOrder(parts []string, order string) (time.Time, bool) {
	if len(parts) != len(order) {
		return time.Time{}, false
	}

	var year, month, day int
	for i, p := range parts {
		var ok bool
		switch order[i] {
		case 'y':
			year, ok = parseYear(p)
		case 'm':
			month, ok = parseMonth(p)
		case 'd':
			day, ok = parseShortNumber(p)
		}
		if !ok {
			return time.Time{}, false
		}
	}

	// time.Date moves a day that doesn't exist, such as 30 February, into another month.
	date := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	return date, int(date.Month()) == month && date.Day() == day
}

// parseYear parses a year of four digits other than 0000, or of two digits, which stand for a year from 2000 to 2099.
func parseYear(digits string) (int, bool) {
	year, err := strconv.Atoi(digits)
	if err != nil {
		return 0, false
	}
	if len(digits) == 2 {
		return 2000 + year, true
	}
	return year, len(digits) == 4 && year > 0
}

// parseMonth parses the name of a month, or a number of one or two digits. It doesn't check the range of the number.
func parseMonth(text string) (int, bool) {
	if month := monthNamed(text); month != 0 {
		return month, true
	}
	return parseShortNumber(text)
}

// parseShortNumber parses a number of one or two digits.
func parseShortNumber(digits string) (int, bool) {
	n, err := strconv.Atoi(digits)
	return n, err == nil && len(digits) <= 2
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

// abbreviates reports whether the lower-case word is name, or at least its first three letters.
func abbreviates(word, name string) bool {
	return len(word) >= 3 && strings.HasPrefix(strings.ToLower(name), word)
}
