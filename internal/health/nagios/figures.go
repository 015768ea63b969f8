package nagios

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
)

// This file has the figures of the checks, from the last readings however old they are. They decide no state.

func backupFigures(c report.Cluster, now time.Time) Finding {
	b := c.Backup
	if b == nil {
		return Finding{}
	}

	age := now.Sub(b.At)
	old := age.Round(time.Minute).String()
	if age < time.Minute {
		old = "less than a minute"
	}

	where := b.Path
	switch snapshot := archives.SnapshotOf(*b); {
	case snapshot != nil:
		where = "backup " + b.Run + " in " + snapshot.Repository
	case !b.OnNode():
		where = "backup " + b.Run + ", of which only copies are left"
	case c.IsHosts():
		where = b.Place()
	}

	return Finding{
		Text: fmt.Sprintf("the last %s backup of %s is %s old%s: %s", b.VerdictWord(), c.Name, old, b.LeftOut(), where),
		Data: fmt.Sprintf("age=%.0fs;%.0f;%.0f;0 size=%dB;;;0", age.Seconds(), c.Limit.Seconds(), 2*c.Limit.Seconds(), archives.DataSize(*b)),
	}
}

// patchFigures counts what waits, and says for how long the oldest fix has.
func patchFigures(c report.Cluster, now time.Time) (f Finding) {
	switch {
	case c.IsHosts() && c.OS != nil:
		u := c.Updates()
		f.Text = fmt.Sprintf("updates waiting on %s: %d for security, %d other", c.Name, u.Security, u.Other)
		f.Data = fmt.Sprintf("security=%d;;;0 other=%d;;;0 reboots=%d;;;0", u.Security, u.Other, len(u.Reboot))
	case !c.IsHosts() && c.Patches != nil && c.Patches.Data.Patches != nil:
		n := c.Patches.Data.Patches
		words, data := severities(n.Severities)
		f.Text = fmt.Sprintf("patches waiting on %s: %d%s", c.Name, n.Waiting, words)
		f.Data = fmt.Sprintf("waiting=%d;;;0%s", n.Waiting, data)
	default:
		return f
	}

	oldest := c.OldestFix()
	if words := oldest.Words(now); words != "" {
		f.Text += "; " + words
	}
	f.Data += fmt.Sprintf(" age=%.0fs;;%.0f;0", oldest.Age(now).Seconds(), c.MaxFixAge.Seconds())
	return f
}

// severities counts the waiting patches by severity, in words and as performance data. If the severity of some patches is unknown,
// a count of zero is written as U, Nagios's mark for an unknown value.
func severities(counts map[string]int) (words, data string) {
	unknown, isCounted := counts[model.UnknownSeverity]
	isVague := !isCounted || unknown > 0

	var said []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		number := strconv.Itoa(counts[name])
		switch {
		case counts[name] > 0 && name == model.UnknownSeverity:
			said = append(said, number+" of unknown severity")
		case counts[name] > 0:
			said = append(said, number+" "+name)
		case isVague:
			number = "U"
		}
		data += " " + name + "=" + number + ";;;0"
	}

	if len(said) > 0 {
		words = " (" + strings.Join(said, ", ") + ")"
	}
	return words, data
}

func roleFigures(c report.Cluster, h report.Health) Finding {
	if c.Roles == nil || c.Roles.Data.Roles == nil {
		return Finding{}
	}

	f := Finding{Text: h.AtWork, Data: fmt.Sprintf("down=%d;;0;0", c.Roles.Data.Roles.Down)}
	if f.Text == "" && h.AreRolesWell() {
		f.Text = c.RolesSummary()
	}
	return f
}
