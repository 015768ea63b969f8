package week

import (
	"fmt"
	"strings"
	"time"

	"alsbot/sim/bubble"
)

// The changes that people and schedules ask for. Only schedules restart the controller, so a person's request is never
// the twin of a schedule's run.
const (
	export            = "export cluster"
	maintenanceOn     = "maintenance on"
	maintenanceOff    = "maintenance off"
	restartRouter     = "restart router"
	restartDEA        = "restart dea"
	installPatches    = "patch install"
	restartController = "restart controller"
)

// restarts reports whether a command restarts roles: a person needs approval for it, and windows bind it.
func restarts(command string) bool {
	return strings.HasPrefix(command, "restart ") || command == installPatches
}

// settings are alsbot's config as the test knows it.
type settings struct {
	name, formerly string
	zone           *time.Location
	window         window
	quorum         int
	glass          bool       // restarts may break glass
	nightly        []schedule // in the order of the config; they all have the same time
	night          int        // the time of the nightly schedules, in minutes after midnight
	holiday        time.Time  // the midnight at which the config's freeze of one day begins; zero if there is none
}

type schedule struct{ name, command string }

const (
	backupSchedule = "backup"
	catchUp        = 6 * time.Hour
	holidayReason  = "holiday"
)

func (s settings) config() bubble.Config {
	c := bubble.Config{Name: s.name, Cluster: fmt.Sprintf("zone: %s\nformerly: %q\nwindows: [%s]", s.zone, s.formerly, s.window)}
	glass := ""
	if s.glass {
		glass = "restart"
	}
	c.More = fmt.Sprintf("watch: {every: 1h}\napproval: {quorum: %d, break_glass: [%s]}\n", s.quorum, glass)
	if !s.holiday.IsZero() {
		c.More += fmt.Sprintf("freezes: [{from: %s, to: %[1]s, reason: %s}]\n", s.holiday.Format(time.DateOnly), holidayReason)
	}
	c.More += fmt.Sprintf("schedules:\n  - {name: morning, cluster: %s, cron: 0 8 * * *, command: daily}\n", s.name)
	for _, n := range s.nightly {
		days := "*"
		if n.name == backupSchedule {
			days = "0-6" // Schedules of one moment needn't have the same cron line.
		}
		c.More += fmt.Sprintf("  - {name: %s, cluster: %s, cron: %d %d * * %s, command: %s, catch_up: %s}\n",
			n.name, s.name, s.night%60, s.night/60, days, n.command, catchUp)
	}
	return c
}

func (s settings) String() string {
	text := fmt.Sprintf("@%s in %s, windows [%s], quorum %d, break glass %t, at %02d:%02d the schedules %v",
		s.name, s.zone, s.window, s.quorum, s.glass, s.night/60, s.night%60, s.nightly)
	if !s.holiday.IsZero() {
		text += ", frozen on " + s.holiday.Format("Mon 02 Jan")
	}
	return text
}

// slotOn returns when the nightly schedules are due on the day of a time: when the clock first shows their time, or jumps over it.
func (s settings) slotOn(t time.Time) time.Time {
	t = midnight(t.In(s.zone))
	for t.Hour()*60+t.Minute() < s.night {
		t = t.Add(time.Minute)
	}
	return t
}

func midnight(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, t.Location())
}

// window is a maintenance window in whole hours. The zero value is always open.
type window struct {
	from, to int
	workdays bool // It opens from Monday to Friday only.
}

func (w window) String() string {
	switch {
	case w == window{}:
		return ""
	case w.workdays:
		return fmt.Sprintf("Mon-Fri %02d:00-%02d:00", w.from, w.to)
	}
	return fmt.Sprintf("%02d:00-%02d:00", w.from, w.to)
}

// open reports whether the window is open at a time, which is in the cluster's zone.
func (w window) open(t time.Time) bool {
	opensOn := func(d time.Weekday) bool { return !w.workdays || d != time.Saturday && d != time.Sunday }
	switch hour := t.Hour(); {
	case w == window{}:
		return true
	case w.from < w.to:
		return opensOn(t.Weekday()) && w.from <= hour && hour < w.to
	default:
		return hour >= w.from && opensOn(t.Weekday()) || hour < w.to && opensOn((t.Weekday()+6)%7)
	}
}

// opened returns since when a window is open that is open at a time; zero if it is always open.
func (w window) opened(t time.Time) time.Time {
	if w == (window{}) {
		return time.Time{}
	}
	t = t.Truncate(time.Minute)
	for w.open(t.Add(-time.Minute)) {
		t = t.Add(-time.Minute)
	}
	return t
}
