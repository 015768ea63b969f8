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
	if m := relativeForm.FindStringSubmatch(words); m != nil {
		from, to = relative(m[2], m[1] == "last", now)
		return from, to, nil
	}

	if year, first, months := namedMonths(words); months > 0 {
		if year == 0 {
			year = now.Year()
			if first > now.Month() {
				year--
			}
		}
		return dayBegins(year, first, 1, now), dayBegins(year, first+time.Month(months), 1, now), nil
	}

	p, err := read(strings.TrimPrefix(text, "last "), now)
	switch {
	// A distance such as "2h", or a time of day, is a moment and not a period.
	case errors.Is(err, errNoTime), err == nil && (p.span > 0 || p.hours != nil):
		return from, to, errNoPeriod
	case err != nil:
		return from, to, err
	}

	// Since refuses a day that hasn't come yet, and End reads such a day.
	if from, err = Since(text, now); err != nil {
		from, err = End(text, now)
	}

	day := from.In(p.from.Location()) // The text may name a zone of its own.
	return from, dayBegins(day.Year(), day.Month(), day.Day()+1, day).In(now.Location()), err
}

// From is Since, and also reads a period as its beginning.
func From(text string, now time.Time) (time.Time, error) {
	at, err := Since(text, now)
	if from, _, noPeriod := Period(text, now); err != nil && noPeriod == nil && !from.After(now) {
		return from, nil
	}
	return at, err
}

// Through reads the end of something that has passed. A day or another period is included, so it stands for the first moment after it.
func Through(text string, now time.Time) (time.Time, error) {
	if _, to, err := Period(text, now); err == nil {
		return to, nil
	}
	return Since(text, now)
}

// relative returns the week, month, quarter or year that now is in, or the last one before it.
func relative(unit string, last bool, now time.Time) (from, to time.Time) {
	back := 0
	if last {
		back = 1
	}

	year, month, day := now.Date()
	if unit == "week" {
		monday := day - (int(now.Weekday())+6)%7 - 7*back
		return dayBegins(year, month, monday, now), dayBegins(year, month, monday+7, now)
	}

	months := map[string]time.Month{"month": 1, "quarter": 3, "year": 12}[unit]
	first := month - (month-1)%months - months*time.Month(back)
	return dayBegins(year, first, 1, now), dayBegins(year, first+months, 1, now)
}

// namedMonths reads a month, a quarter or a year. year is 0 if the text has none, and months is 0 if the text is something else.
func namedMonths(words string) (year int, first time.Month, months int) {
	number := func(digits string) int {
		n, _ := strconv.Atoi(digits) // The patterns match only digits, or nothing, which is 0.
		return n
	}

	if yearForm.MatchString(words) {
		return number(words), time.January, 12
	}
	if m := quarterForm.FindStringSubmatch(words); m != nil && (m[1] == "" || m[3] == "") {
		return number(m[1] + m[3]), time.Month(3*number(m[2]) - 2), 3
	}

	m := monthForm.FindStringSubmatch(words)
	if m != nil && m[1] != "" {
		return number(m[1]), time.Month(number(m[2])), 1
	}

	for month := time.January; m != nil && month <= time.December; month++ {
		if strings.HasPrefix(strings.ToLower(month.String()), m[3]) {
			return number(m[4]), month, 1
		}
	}

	return 0, 0, 0
}

// dayBegins returns the first moment of a day in the zone of a time. The month and the day may be out of their ranges.
func dayBegins(year int, month time.Month, day int, in time.Time) time.Time {
	return calendar.Begins(year, month, day, in.Location())
}
