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

// Timetable has the times, or slots, of a cron line in a time zone. When the clocks change, a line with fixed hours has each of its
// times once on every local day: a skipped time moves to the first instant after the gap, and a repeated time counts the first
// time. A line for every hour follows real hours.
type Timetable struct {
	spec cron.SpecSchedule
	// Zone has the rules from the time of Parse. Next uses the present ones.
	Zone   *time.Location
	hourly bool
}

// cache has the parsed timetables by line and zone, because loading a zone reads a file.
var cache sync.Map

// Parse reads a cron line of five fields, or six with seconds in front. It also reads a descriptor such as @daily, although the
// check of the config refuses those.
func Parse(line, zone string) (Timetable, error) {
	if s, ok := cache.Load([2]string{line, zone}); ok {
		return s.(Timetable), nil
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

	const allDay = 1<<24 - 1
	s := Timetable{spec: *spec, Zone: loc, hourly: spec.Hour&allDay == allDay}
	if s.Next(time.Date(2024, 1, 1, 0, 0, 0, 0, loc)).IsZero() {
		return Timetable{}, fmt.Errorf("cron line %q never matches: no such date exists", line)
	}

	cache.Store([2]string{line, zone}, s)
	return s, nil
}

// Next returns the first slot after t, or the zero time if there is none within five years.
func (s Timetable) Next(t time.Time) time.Time {
	s.Zone = zones.Current(s.Zone)
	if s.hourly {
		return s.nextReal(t)
	}
	return s.nextWall(t)
}

// IsValid makes a Timetable a gocron.Cron. It never fails, because Parse has checked the line.
func (s Timetable) IsValid(string, *time.Location, time.Time) error { return nil }

// nextReal finds the next slot in real time. Between two changes of the clocks, it treats the zone as a fixed offset.
func (s Timetable) nextReal(t time.Time) time.Time {
	for {
		_, end := t.In(s.Zone).ZoneBounds()
		name, offset := t.In(s.Zone).Zone()
		spec := s.spec
		spec.Location = time.FixedZone(name, offset)
		next := spec.Next(t)
		if next.IsZero() || end.IsZero() || next.Before(end) {
			return inZone(next, s.Zone)
		}

		// The slot lies after a change of the clocks, so search again with the new offset.
		t = end.Add(-time.Second)
		name, offset = end.In(s.Zone).Zone()
		spec.Location = time.FixedZone(name, offset)
		next = spec.Next(t)
		if _, after := end.In(s.Zone).ZoneBounds(); next.IsZero() || after.IsZero() || next.Before(after) {
			return inZone(next, s.Zone)
		}

		t = end
	}
}

func inZone(t time.Time, loc *time.Location) time.Time {
	if t.IsZero() {
		return t
	}
	return t.In(loc)
}

// maxClockChange is more than any zone's clock has ever been put forward or back at once.
const maxClockChange = 3 * time.Hour

// nextWall finds the next slot on a wall clock that never changes, and converts it to an instant in the zone.
func (s Timetable) nextWall(t time.Time) time.Time {
	spec := s.spec
	spec.Location = time.UTC
	for wall := spec.Next(wallClock(t.In(s.Zone)).Add(-maxClockChange)); !wall.IsZero(); wall = spec.Next(wall) {
		if real := s.instantOf(wall); real.After(t) {
			return real
		}
	}
	return time.Time{}
}

// wallClock returns the time that a wall clock shows at t, as a time in UTC.
func wallClock(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, time.UTC)
}

// instantOf returns the instant at which the wall clock first shows a time, or jumps over it.
func (s Timetable) instantOf(wall time.Time) time.Time {
	t := time.Date(wall.Year(), wall.Month(), wall.Day(), wall.Hour(), wall.Minute(), wall.Second(), 0, s.Zone)
	start, end := t.ZoneBounds()
	switch shown := wallClock(t); {
	case shown.After(wall):
		return start
	case shown.Before(wall):
		return end
	case start.IsZero():
		return t
	}

	_, now := t.Zone()
	_, before := start.Add(-time.Second).Zone()
	if earlier := t.Add(time.Duration(now-before) * time.Second); earlier.Before(start) && wallClock(earlier).Equal(wall) {
		return earlier
	}
	return t
}

// maxSlots limits how many slots are recorded for one gap, such as a time when alsbot was down.
const maxSlots = 500

// Between lists the slots after last and up to now. It returns the newest maxSlots, and the number of earlier ones. It stops when
// ctx ends.
func Between(ctx context.Context, at Timetable, last, now time.Time) (times []time.Time, more int) {
	for t := at.Next(last); !t.IsZero() && !t.After(now) && ctx.Err() == nil; t = at.Next(t) {
		if !at.hourly && wallClock(t).Equal(wallClock(last.In(at.Zone))) { // An update of tzdata has put off a slot that has had its run.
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
