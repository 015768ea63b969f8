// Package window reads weekly periods and time zones.
package window

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"alsbot/internal/config/secret"
	"alsbot/internal/config/zones"
)

// Window is a weekly period: hours on some days, in one time zone, such as
// "Sat 02:00-05:00 Europe/Berlin". If its end isn't after its start, it ends
// on the next day. The zero value is never open.
type Window struct {
	text       string
	days       [7]bool // days marks the weekdays on which the window opens.
	start, end int     // Both count minutes after midnight, and end may exceed 24 hours.
	zone       *time.Location
	zoned      bool // zoned is true if the text names the zone.

	within *[][]Window // If Common has set within, the window is open only while each of those lists has an open window.
}

var dayNames = [7]string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

const minutesPerDay = 24 * 60

// Parse reads [DAYS] HH:MM-HH:MM [ZONE]. DAYS is a list of days and
// ranges such as Mon-Fri or Sat,Sun; without it, the window opens every day.
// Without ZONE, times are UTC.
func Parse(text string) (Window, error) {
	w := Window{text: text, zone: time.UTC, days: [7]bool{true, true, true, true, true, true, true}}
	fields := strings.Fields(text)
	beginsWithDays := len(fields) > 0 && !strings.Contains(fields[0], ":")
	if beginsWithDays {
		var err error
		if w.days, err = parseDays(fields[0]); err != nil {
			return Window{}, err
		}
		fields = fields[1:]
	}

	if len(fields) < 1 || len(fields) > 2 {
		return Window{}, errors.New(`write it like "Sat 02:00-05:00 Europe/Berlin"`)
	}

	from, to, _ := strings.Cut(fields[0], "-")
	var isValidStart, isValidEnd bool
	w.start, isValidStart = parseClock(from)
	w.end, isValidEnd = parseClock(to)
	if !isValidStart || !isValidEnd || w.start == minutesPerDay {
		return Window{}, fmt.Errorf("%q isn't a time range: write it like 02:00-05:00", fields[0])
	}
	if w.start == w.end {
		return Window{}, fmt.Errorf("%q is empty: for the whole day write 00:00-24:00", fields[0])
	}

	if w.end < w.start { // The window ends on the next day.
		w.end += minutesPerDay
	}

	if len(fields) == 2 {
		zone, err := ParseZone(fields[1])
		if err != nil {
			return Window{}, err
		}
		w.zone = zone
		w.zoned = true
	}

	return w, nil
}

// InZone returns the window in the given zone. A window whose text names its own zone stays as it is.
func InZone(w Window, zone *time.Location) Window {
	if !w.zoned {
		w.zone = zone
	}
	return w
}

// ParseZone returns the zone with a name. Its error says how to write one.
func ParseZone(name string) (*time.Location, error) {
	if name == "Local" { // "Local" differs between machines
		return nil, errors.New(`"Local" isn't a time zone here: name one, such as UTC or Europe/Berlin`)
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil, fmt.Errorf("%s isn't a time zone: write it like UTC or Europe/Berlin", secret.Shown(name))
	}
	return zone, nil
}

// parseDays reads a list of days and ranges, such as Mon-Fri,Sun. The result is indexed by time.Weekday. A range may cross the end of
// the week, as Fri-Mon does.
func parseDays(text string) (days [7]bool, err error) {
	for part := range strings.SplitSeq(strings.ToLower(text), ",") {
		from, to, isRange := strings.Cut(part, "-")
		if !isRange {
			to = from
		}

		first, last := dayIndex(from), dayIndex(to)
		if first < 0 || last < 0 {
			return days, fmt.Errorf("%q aren't days: write them like Sat, Mon-Fri or Sat,Sun", text)
		}

		for d := first; ; d = (d + 1) % 7 {
			days[d] = true
			if d == last {
				break
			}
		}
	}

	return days, nil
}

// dayIndex returns the time.Weekday of a lower-case name such as "mon", or -1.
func dayIndex(name string) int {
	for i, d := range dayNames {
		if name == d {
			return i
		}
	}
	return -1
}

// parseClock reads HH:MM, up to 24:00, as minutes.
func parseClock(text string) (minutes int, ok bool) {
	if text == "24:00" {
		return minutesPerDay, true
	}
	t, err := time.Parse("15:04", text)
	return t.Hour()*60 + t.Minute(), err == nil && len(text) == len("15:04")
}

// Contains reports whether the window is open at t.
func (w Window) Contains(t time.Time) bool {
	return !w.Next(t).After(t)
}

// Next returns the first moment at or after t when the window is open: t
// itself while it is open, otherwise its next start. For the zero Window,
// which never opens, it returns a time in the far future.
func (w Window) Next(t time.Time) time.Time {
	if w.within != nil {
		return w.nextCommon(t)
	}
	return w.nextOwn(t)
}

// nextOwn returns the first moment at or after t that is within the window's own days and hours. It ignores the windows of other clusters
// in w.within. For the zero Window, it returns a time in the far future.
func (w Window) nextOwn(t time.Time) time.Time {
	if w.zone == nil {
		return never(t)
	}

	w.zone = zones.Current(w.zone)
	year, month, today := t.In(w.zone).Date()

	// The search starts yesterday, whose window may still be open. It goes past a week, because a window may not happen on the day of a
	// clock change. It counts by date, because a clock change can skip a midnight.
	const daysAhead = 15
	for day := today - 1; day <= today+daysAhead; day++ {
		weekday := time.Date(year, month, day, 12, 0, 0, 0, time.UTC).Weekday()
		if !w.days[weekday] {
			continue
		}

		start := time.Date(year, month, day, 0, w.start, 0, 0, w.zone)
		end := time.Date(year, month, day, 0, w.end, 0, 0, w.zone)
		isSkipped := !start.Before(end) // The clocks jump over the whole window.
		isOver := !t.Before(end)
		if isSkipped || isOver {
			continue
		}

		if t.Before(start) {
			return start
		}
		return t
	}

	return never(t)
}

// never returns a time so far after t that it stands for "never".
func never(t time.Time) time.Time { return t.AddDate(200, 0, 0) }

// String returns the window with its time zone.
func (w Window) String() string {
	text := w.text
	if !w.zoned {
		text += " " + w.zone.String()
	}
	if w.within != nil {
		for _, list := range *w.within {
			text += ", within " + Text(list)
		}
	}
	return text
}

// MarshalText returns the window as it was written.
func (w Window) MarshalText() ([]byte, error) { return []byte(w.text), nil }

// UnmarshalText parses the window like Parse.
func (w *Window) UnmarshalText(text []byte) (err error) {
	if *w, err = Parse(string(text)); err != nil {
		return fmt.Errorf("isn't a window: %w", err)
	}
	return nil
}
