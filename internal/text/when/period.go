package when

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/text/calendar"
)

var (
	errNoPeriod = errors.New("isn't a period")

	relativeForm = regexp.MustCompile(`^(this|last)[ -](week|month|quarter|year)$`)
	quarterForm  = regexp.MustCompile(`^(?:(\d{4})[ -]?)?q([1-4])(?:[ -](\d{4}))?$`)
	monthForm    = regexp.MustCompile(`^(?:(\d{4})-(0[1-9]|1[0-2])|([a-z]{3,9})(?:[ -](\d{4}))?)$`)
	yearForm     = regexp.MustCompile(`^2\d{3}$`)
)

// Period reads a period of the calendar in the zone of now: "last quarter", "this month", "2026-Q3", "November", "2026-11", "2026",
// or a day such as "yesterday". from is its first moment, and to is the first moment after it. Weeks begin on Monday. A quarter, a
// month or a day without a year is the latest one that has begun.
func Period(text string, now time.Time) (from, to time.Time, err error) {
	words := plain(text)
	if from, to, ok := relativePeriod(words, now); ok {
		return from, to, nil
	}

	if year, first, months := namedMonths(words); months > 0 {
		// The text names no year, so it means the latest such period that has begun.
		if year == 0 {
			year = now.Year()
			if first > now.Month() {
				year--
			}
		}
		return dayBegins(year, first, 1, now), dayBegins(year, first+time.Month(months), 1, now), nil
	}

	return singleDay(text, now)
}

// singleDay reads a text that names one day, such as "yesterday" or "last Monday". It returns the day's first moment, and the first
// moment of the next day.
func singleDay(text string, now time.Time) (from, to time.Time, err error) {
	p, err := parsePhrase(strings.TrimPrefix(text, "last "), now)
	if errors.Is(err, errNoTime) {
		return from, to, errNoPeriod
	}
	if err != nil {
		return from, to, err
	}
	if !p.isDayOnly() { // A distance such as "2h", or a time of day, is a moment and not a period.
		return from, to, errNoPeriod
	}

	from, err = Since(text, now)
	if err != nil { // Since refuses a day that hasn't come yet, and End reads such a day.
		from, err = End(text, now)
	}
	if err != nil {
		return from, to, err
	}

	day := from.In(p.from.Location()) // The text may name a zone of its own.
	nextDay := dayBegins(day.Year(), day.Month(), day.Day()+1, day)
	return from, nextDay.In(now.Location()), nil
}

// From reads a time in the past as Since does. It also accepts a period that has begun, such as "November", and returns its beginning.
func From(text string, now time.Time) (time.Time, error) {
	at, sinceErr := Since(text, now)
	if sinceErr == nil {
		return at, nil
	}

	from, _, err := Period(text, now)
	if err != nil || from.After(now) {
		return at, sinceErr
	}
	return from, nil
}

// Through reads the end of a range of time in the past. A day or another period is included in the range, so it stands for the first
// moment after it. Any other text is read by Since.
func Through(text string, now time.Time) (time.Time, error) {
	if _, to, err := Period(text, now); err == nil {
		return to, nil
	}
	return Since(text, now)
}

// relativePeriod reads "this" or "last", followed by "week", "month", "quarter" or "year". It returns the period's first moment, and the
// first moment after it. ok is false for any other words.
func relativePeriod(words string, now time.Time) (from, to time.Time, ok bool) {
	match := relativeForm.FindStringSubmatch(words)
	if match == nil {
		return from, to, false
	}

	which, unit := match[1], match[2]
	periodsBack := 0
	if which == "last" {
		periodsBack = 1
	}

	year, month, day := now.Date()
	if unit == "week" {
		monday := day - daysSinceMonday(now) - 7*periodsBack
		return dayBegins(year, month, monday, now), dayBegins(year, month, monday+7, now), true
	}

	months := monthsIn(unit)
	currentFirst := month - (month-1)%months // This is the first month of the period that contains now.
	first := currentFirst - months*time.Month(periodsBack)
	return dayBegins(year, first, 1, now), dayBegins(year, first+months, 1, now), true
}

// monthsIn returns the number of months in a "year", a "quarter" or a "month".
func monthsIn(unit string) time.Month {
	switch unit {
	case "year":
		return 12
	case "quarter":
		return 3
	}
	return 1
}

// daysSinceMonday returns 0 for a Monday, 1 for a Tuesday, and so on, up to 6 for a Sunday.
func daysSinceMonday(t time.Time) int { return (int(t.Weekday()) + 6) % 7 }

// namedMonths reads a month, a quarter or a year, and returns its first month and its length in months. year is 0 if the text names
// no year, and months is 0 if the text is something else.
func namedMonths(words string) (year int, first time.Month, months int) {
	number := func(digits string) int {
		n, _ := strconv.Atoi(digits) // The patterns match only digits, or nothing, which is 0.
		return n
	}

	if yearForm.MatchString(words) {
		return number(words), time.January, 12
	}

	if match := quarterForm.FindStringSubmatch(words); match != nil {
		yearBefore, yearAfter := match[1], match[3]
		// A quarter may have its year before or after it, but not both.
		if yearBefore == "" || yearAfter == "" {
			quarter := number(match[2])
			return number(yearBefore + yearAfter), time.Month(3*quarter - 2), 3
		}
	}

	match := monthForm.FindStringSubmatch(words)
	if match == nil {
		return 0, 0, 0
	}
	if match[1] != "" { // The text has the form 2026-11.
		return number(match[1]), time.Month(number(match[2])), 1
	}

	monthName, yearDigits := match[3], match[4]
	for month := time.January; month <= time.December; month++ {
		if strings.HasPrefix(strings.ToLower(month.String()), monthName) {
			return number(yearDigits), month, 1
		}
	}

	return 0, 0, 0
}

// dayBegins returns the first moment of a day, in the zone of the time zoneOf. The month and the day may be out of their ranges.
func dayBegins(year int, month time.Month, day int, zoneOf time.Time) time.Time {
	return calendar.Begins(year, month, day, zoneOf.Location())
}
