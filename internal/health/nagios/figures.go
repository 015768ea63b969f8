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

// This file contains the figures of the checks. They come from the last readings, however old those are, and decide no state.

// backupFigures describes the cluster's last good backup, with its age and its size as performance data.
// It returns the zero Finding if there is no such backup.
func backupFigures(c report.Cluster, now time.Time) Finding {
	backup := c.Backup
	if backup == nil {
		return Finding{}
	}

	age := now.Sub(backup.At)
	ageText := age.Round(time.Minute).String()
	if age < time.Minute {
		ageText = "less than a minute"
	}

	location := backup.Path
	switch snapshot := archives.SnapshotOf(*backup); {
	case snapshot != nil:
		location = "backup " + backup.Run + " in " + snapshot.Repository
	// The file is gone from its node, or is damaged there.
	case !backup.OnNode():
		location = "backup " + backup.Run + ", of which only copies are left"
	case c.IsHosts():
		location = backup.Place()
	}

	limit := c.Limit.Seconds()
	return Finding{
		Text: fmt.Sprintf("the last %s backup of %s is %s old%s: %s", backup.VerdictWord(), c.Name, ageText, backup.LeftOut(), location),
		Data: fmt.Sprintf("age=%.0fs;%.0f;%.0f;0 size=%dB;;;0", age.Seconds(), limit, 2*limit, archives.DataSize(*backup)),
	}
}

// patchFigures counts the waiting patches or updates, and says how long the oldest fix has waited.
// It returns the zero Finding if they were never read.
func patchFigures(c report.Cluster, now time.Time) (f Finding) {
	hasPatchCount := c.Patches != nil && c.Patches.Data.Patches != nil
	switch {
	case c.IsHosts() && c.OS != nil:
		updates := c.Updates()
		f.Text = fmt.Sprintf("updates waiting on %s: %d for security, %d other", c.Name, updates.Security, updates.Other)
		f.Data = fmt.Sprintf("security=%d;;;0 other=%d;;;0 reboots=%d;;;0", updates.Security, updates.Other, len(updates.Reboot))
	case !c.IsHosts() && hasPatchCount:
		patches := c.Patches.Data.Patches
		words, data := severities(patches.Severities)
		f.Text = fmt.Sprintf("patches waiting on %s: %d%s", c.Name, patches.Waiting, words)
		f.Data = fmt.Sprintf("waiting=%d;;;0%s", patches.Waiting, data)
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
	mayHaveUnknown := !isCounted || unknown > 0

	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		number := strconv.Itoa(counts[name])
		switch {
		case counts[name] > 0 && name == model.UnknownSeverity:
			parts = append(parts, number+" of unknown severity")
		case counts[name] > 0:
			parts = append(parts, number+" "+name)
		case mayHaveUnknown:
			number = "U"
		}
		data += " " + name + "=" + number + ";;;0"
	}

	if len(parts) > 0 {
		words = " (" + strings.Join(parts, ", ") + ")"
	}
	return words, data
}

// roleFigures counts the ALS roles or plain hosts that are down, as performance data for Nagios. The text names a run that is in progress,
// or sums the roles up if they are healthy. It returns the zero Finding if the roles were never read.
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
