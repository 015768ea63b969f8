// Package timetable computes the times of a cron line in a time zone, so that a change of the clocks neither loses nor doubles a
// time.
//
// gocron's own computation has both faults.
package timetable

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/robfig/cron/v3"

	"alsbot/internal/config/cronline"
	"alsbot/internal/config/zones"
)

// Timetable contains the times, or slots, of a cron line in a time zone. When the clocks change, a line with fixed hours has each of its
// times once on every local day: a skipped time moves to the first instant after the gap, and a repeated time counts only the first
// time. A line for every hour follows real hours.
type Timetable struct {
	spec cron.SpecSchedule
	// Zone contains the zone's rules at the time of Parse. Next uses the present rules.
	Zone   *time.Location
	hourly bool // hourly is true if the line matches every hour of the day.
}

// cache contains the parsed timetables by line and zone, because loading a zone reads a file.
var cache sync.Map

// Parse reads a cron line of five fields, or six with seconds in front. It also reads a descriptor such as @daily, although the
// check of the config refuses those.
func Parse(line, zone string) (Timetable, error) {
	if cached, ok := cache.Load([2]string{line, zone}); ok {
		return cached.(Timetable), nil
	}

	loc, err := time.LoadLocation(zone)
	if err != nil {
		return Timetable{}, fmt.Errorf("unknown time zone %q: use a name such as Europe/Berlin or UTC: %w", zone, err)
	}
	if strings.Contains(line, "=") {
		return Timetable{}, fmt.Errorf("cron line %q has a time zone: move it to `timezone`", line)
	}

	parsed, err := cronline.Parse(line)
	if err != nil {
		return Timetable{}, fmt.Errorf("invalid cron line %q: %w", line, err)
	}

	spec, ok := parsed.(*cron.SpecSchedule)
	if !ok {
		return Timetable{}, fmt.Errorf("cron line %q has no clock times: use five fields, such as \"0 3 * * *\"", line)
	}

	const allHours = 1<<24 - 1 // spec.Hour has one bit for each hour.
	table := Timetable{spec: *spec, Zone: loc, hourly: spec.Hour&allHours == allHours}
	if table.Next(time.Date(2024, 1, 1, 0, 0, 0, 0, loc)).IsZero() {
		return Timetable{}, fmt.Errorf("cron line %q never matches: no such date exists", line)
	}

	cache.Store([2]string{line, zone}, table)
	return table, nil
}

// Next returns the first slot after t, or the zero time if there is none within five years.
func (tt Timetable) Next(t time.Time) time.Time {
	tt.Zone = zones.Current(tt.Zone)
	if tt.hourly {
		return tt.nextReal(t)
	}
	return tt.nextWall(t)
}

// IsValid makes a Timetable a gocron.Cron. It never fails, because Parse has checked the line.
func (tt Timetable) IsValid(string, *time.Location, time.Time) error { return nil }

// nextReal returns the cron line's first time (slot) after t, counting real hours. So an hourly job runs in both of the hours that have
// the same name when summer time ends. Between two changes of the clocks, it treats the zone as a fixed offset.
func (tt Timetable) nextReal(t time.Time) time.Time {
	for {
		_, clockChange := t.In(tt.Zone).ZoneBounds()
		next := tt.withOffsetAt(t).Next(t)
		if !isPastClockChange(next, clockChange) {
			return inZone(next, tt.Zone)
		}

		// The slot lies after a change of the clocks, so search again with the new offset. The change itself may be a slot.
		_, followingChange := clockChange.In(tt.Zone).ZoneBounds()
		next = tt.withOffsetAt(clockChange).Next(clockChange.Add(-time.Second))
		if !isPastClockChange(next, followingChange) {
			return inZone(next, tt.Zone)
		}

		t = clockChange
	}
}

// withOffsetAt returns the cron line's schedule in a fixed zone, with the offset that the timetable's zone has at t.
func (tt Timetable) withOffsetAt(t time.Time) *cron.SpecSchedule {
	name, offset := t.In(tt.Zone).Zone()
	spec := tt.spec
	spec.Location = time.FixedZone(name, offset)
	return &spec
}

// isPastClockChange reports whether a slot lies at or after a change of the clocks. A zero time means that there is no slot or no change.
func isPastClockChange(slot, clockChange time.Time) bool {
	if slot.IsZero() || clockChange.IsZero() {
		return false
	}
	return !slot.Before(clockChange)
}

// inZone returns t in a zone. The zero time stays as it is.
func inZone(t time.Time, loc *time.Location) time.Time {
	if t.IsZero() {
		return t
	}
	return t.In(loc)
}

// maxClockChange is more than any zone's clock has ever been put forward or back at once.
const maxClockChange = 3 * time.Hour

// nextWall returns the cron line's first time (slot) after t, so that a daily job runs exactly once on the day of a clock change.
// It finds the slot on a wall clock that never changes, and converts it to an instant in the zone.
func (tt Timetable) nextWall(t time.Time) time.Time {
	spec := tt.spec
	spec.Location = time.UTC

	// The search starts early, because a slot that the clocks skipped may have moved to an instant after t.
	from := wallClock(t.In(tt.Zone)).Add(-maxClockChange)
	for wall := spec.Next(from); !wall.IsZero(); wall = spec.Next(wall) {
		if instant := tt.instantOf(wall); instant.After(t) {
			return instant
		}
	}
	return time.Time{}
}

// wallClock returns the time that a wall clock shows at t, as a time in UTC.
func wallClock(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, time.UTC)
}

// instantOf returns the instant at which the clocks of the zone first show a date and time, or jump over it. If summer time skips from
// 02:00 to 03:00, then 02:30 becomes 03:00. A time that occurs twice becomes its first occurrence.
func (tt Timetable) instantOf(wall time.Time) time.Time {
	t := time.Date(wall.Year(), wall.Month(), wall.Day(), wall.Hour(), wall.Minute(), wall.Second(), 0, tt.Zone)
	start, end := t.ZoneBounds()

	// If the clocks jump over the time, time.Date returns an instant on one side of the jump.
	switch shown := wallClock(t); {
	case shown.After(wall):
		return start
	case shown.Before(wall):
		return end
	case start.IsZero(): // The clocks never changed before t.
		return t
	}

	// If the clocks were put back at start, they may have shown the same time once before.
	_, offset := t.Zone()
	_, previousOffset := start.Add(-time.Second).Zone()
	earlier := t.Add(time.Duration(offset-previousOffset) * time.Second)
	if earlier.Before(start) && wallClock(earlier).Equal(wall) {
		return earlier
	}
	return t
}

// maxSlots limits how many slots are recorded for one gap, such as a time when alsbot was down.
const maxSlots = 500

// Between lists the times (slots) at which a schedule was due after last and up to now, for example while alsbot was down. It returns
// the newest maxSlots, and the number of earlier ones. It stops when ctx ends.
func Between(ctx context.Context, table Timetable, last, now time.Time) (times []time.Time, more int) {
	for t := table.Next(last); !t.IsZero() && !t.After(now); t = table.Next(t) {
		if ctx.Err() != nil {
			break
		}

		// An update of tzdata can move the slot that ran at last to a later instant. That slot must not run twice.
		repeatsLast := !table.hourly && wallClock(t).Equal(wallClock(last.In(table.Zone)))
		if repeatsLast {
			continue
		}

		times = append(times, t)
		if len(times) > maxSlots {
			times = times[1:]
			more++
		}
	}

	return times, more
}
