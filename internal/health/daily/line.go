package daily

import (
	"cmp"
	"fmt"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file writes a cluster's line in the daily report's details.

// details returns the cluster's line in the report's details. The line contains the backup's age, all patches, and the roles.
func (d Day) details(now time.Time) string {
	if d.IsHosts() {
		return d.hostsLine(now)
	}

	roles := "roles unknown"
	if d.Roles != nil {
		roles = prose.Count(d.Roles.Down, "role") + " down"
	}
	return "@" + d.Name + ": " + d.OldestFix().Lead(now) + d.backupWords(now) + " · " + patchWords(d.Patches) + " · " + roles + d.osSuffix(now)
}

// osSuffix returns the end of an ALS cluster's line, which is about the operating system. It is "" if there is no reading of that system.
func (d Day) osSuffix(now time.Time) string {
	if d.OS == nil {
		return ""
	}
	return " · OS: " + d.OldestUpdate().Lead(now) + d.osWords(now)
}

// backupWords says how the last backup went: "backup 03:04 UTC, 5 h old, 1.2 GiB, verified, 2 copies".
func (d Day) backupWords(now time.Time) string {
	if d.hasSeveralSeries() && d.Backup != nil {
		return d.seriesWords(now)
	}

	failed := d.failedBackup(now)
	if failed == nil {
		switch {
		case d.Backup != nil:
			return "backup " + d.goodBackup(now)
		case d.BackingUp != "":
			return "the first backup is still running"
		default:
			return "no backup"
		}
	}

	text := "backup " + failed.Last + " " + timeWords(failed.LastAt, now, "at ") + "; "
	if d.Backup == nil {
		return text + "there is no good one"
	}
	return text + "the last " + d.Backup.Quality() + " one: " + d.goodBackup(now)
}

// seriesWords sums up a cluster that backs up several things, such as databases:
// "4 of 4 backups verified, the oldest 03:04 UTC, 1.2 GiB, 2 copies".
func (d Day) seriesWords(now time.Time) string {
	overview := d.BackupOverview(now)
	good := sumGoodSeries(overview)
	text := fmt.Sprintf("%d of %d backups verified", good.count, len(d.Series))
	if good.count > 0 {
		text += ", the oldest " + timeWords(good.oldest, now, "at ")
		text += ", " + prose.Size(good.size) + copiesWords(overview.Copies(), d.Places)
	}
	return text
}

// goodBackup describes the last good backup: its time, its size, and its copies.
func (d Day) goodBackup(now time.Time) string {
	backup := d.Backup
	text := timeWords(backup.Taken(), now, "") + ", " + prose.Age(now, backup.Taken()) + " old" + backup.LeftOut()
	text += ", " + prose.Size(archives.DataSize(*backup)) + ", " + backup.VerdictWord()
	if !backup.Restored.IsZero() {
		text += ", restored in a rehearsal" + archives.WhatWasRead(*backup)
	}

	text += copiesWords(d.BackupOverview(now).Copies(), d.Places)
	if backup.Unseen() != "" { // alsbot can reach neither the archive nor a copy now.
		text += ", out of reach"
	}
	return text
}

// timeWords formats a past time in the zone of now, with its day. A time of today gets todayPrefix instead of a day.
func timeWords(t, now time.Time, todayPrefix string) string {
	t = t.In(now.Location())
	switch t.Format(time.DateOnly) {
	case now.Format(time.DateOnly):
		return todayPrefix + t.Format("15:04 MST")
	case now.AddDate(0, 0, -1).Format(time.DateOnly):
		return "yesterday " + t.Format("15:04 MST")
	}
	return t.Format("2 Jan 15:04 MST")
}

// patchWords says which patches are waiting.
func patchWords(p *model.PatchCount) string {
	switch {
	case p == nil, p.Waiting == 0 && p.WhyUncertain != "": // WhyUncertain is set if kato's own count differs from its list.
		return "patches unknown"
	case p.Waiting == 0:
		return "no patches waiting"
	case len(p.Names) == 0:
		return prose.Count(p.Waiting, "patch") + " waiting"
	}
	return "patches: " + prose.FirstNames(p.Names, p.Waiting, len(p.Names), ", ")
}

// copiesWords returns a suffix that counts the copies of a backup, such as ", 1 of 2 copies". It is "" if none exists and none is wanted.
func copiesWords(copies, wanted int) string {
	switch {
	case copies < wanted:
		return fmt.Sprintf(", %d of %d copies", copies, wanted)
	case copies == 1:
		return ", 1 copy"
	case copies > 1:
		return fmt.Sprintf(", %d copies", copies)
	}
	return ""
}

// hostsLine returns the line of plain hosts in the daily report's details.
func (d Day) hostsLine(now time.Time) string {
	text := d.hostsHealthWords()
	if d.HasBackups() {
		text = d.backupWords(now) + " · " + text
	}
	return "@" + d.Name + ": " + d.OldestFix().Lead(now) + text + " · " + cmp.Or(d.osWords(now), "updates not read yet")
}

// hostsHealthWords says how many of the cluster's plain hosts are healthy, or how many are not.
func (d Day) hostsHealthWords() string {
	switch {
	case d.Roles == nil, d.Roles.WhyUncertain != "":
		return "hosts unknown"
	case d.Roles.Down > 0:
		return prose.Count(d.Roles.Down, "host") + " not healthy"
	case len(d.Unhealthy()) > 0:
		return fmt.Sprintf("%d of %s healthy", len(d.Hosts)-len(d.Unhealthy()), prose.Count(len(d.Hosts), "host"))
	default:
		return prose.Count(len(d.Hosts), "host") + " healthy"
	}
}

// osWords describes the operating system's waiting updates, and says how long ago alsbot read them from the nodes.
// It returns "" if alsbot hasn't read them.
func (d Day) osWords(now time.Time) string {
	if d.OS == nil {
		return ""
	}

	updates := d.Updates()
	laterRun := ""
	if d.OS.Since != "" { // This run may have changed the nodes after the reading.
		laterRun = ", before run " + d.OS.Since
	}

	return fmt.Sprintf("%s (read %s ago%s)", updates, prose.Age(now, updates.At), laterRun)
}
