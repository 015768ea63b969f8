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

// details returns the cluster's line, which has the backup's age, all patches, and the roles.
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

// osSuffix returns the end of an ALS cluster's line, which is about the operating system; "" if nobody has read that.
func (d Day) osSuffix(now time.Time) string {
	if d.OS == nil {
		return ""
	}
	return " · OS: " + d.OldestUpdate().Lead(now) + d.osWords(now)
}

// backupWords says how the last backup went: "backup 03:04 UTC, 5 h old, 1.2 GiB, verified, 2 copies".
func (d Day) backupWords(now time.Time) string {
	failed := d.failedBackup(now)
	switch {
	case d.hasSeveralSeries() && d.Backup != nil:
		return d.seriesWords(now)
	case failed == nil && d.Backup == nil && d.BackingUp != "":
		return "the first backup is still running"
	case failed == nil && d.Backup == nil:
		return "no backup"
	case failed == nil:
		return "backup " + d.goodBackup(now)
	}

	text := "backup " + failed.Last + " " + timeWords(failed.LastAt, now, "at ") + "; "
	if d.Backup == nil {
		return text + "there is no good one"
	}
	return text + "the last " + d.Backup.Quality() + " one: " + d.goodBackup(now)
}

// seriesWords says how the backups of several series stand: "4 of 4 backups verified, the oldest 03:04 UTC, 1.2 GiB, 2 copies".
func (d Day) seriesWords(now time.Time) string {
	st := d.Standing(now)
	good := sumUp(st)
	text := fmt.Sprintf("%d of %d backups verified", good.count, len(d.Series))
	if good.count > 0 {
		text += ", the oldest " + timeWords(good.oldest, now, "at ") + ", " + prose.Size(good.size) + copiesWords(st.Copies(), d.Places)
	}
	return text
}

// goodBackup describes the last good backup: its time, its size, and its copies.
func (d Day) goodBackup(now time.Time) string {
	b := d.Backup
	text := timeWords(b.Taken(), now, "") + ", " + prose.Age(now, b.Taken()) + " old" + b.LeftOut() + ", " +
		prose.Size(archives.DataSize(*b)) + ", " + b.VerdictWord()
	if !b.Restored.IsZero() {
		text += ", restored in a rehearsal" + archives.WhatWasRead(*b)
	}

	text += copiesWords(d.Standing(now).Copies(), d.Places)
	if b.Unseen() != "" { // alsbot can reach neither the archive nor a copy now.
		text += ", out of reach"
	}
	return text
}

// timeWords writes a past time in the zone of now, with its day unless that is today. today goes before a time of today.
func timeWords(t, now time.Time, today string) string {
	t = t.In(now.Location())
	switch t.Format(time.DateOnly) {
	case now.Format(time.DateOnly):
		return today + t.Format("15:04 MST")
	case now.AddDate(0, 0, -1).Format(time.DateOnly):
		return "yesterday " + t.Format("15:04 MST")
	}
	return t.Format("2 Jan 15:04 MST")
}

// patchWords says which patches are waiting.
func patchWords(p *model.PatchCount) string {
	switch {
	case p == nil, p.Waiting == 0 && p.WhyUncertain != "": // Doubt is set if kato's own count differs from its list.
		return "patches unknown"
	case p.Waiting == 0:
		return "no patches waiting"
	case len(p.Names) == 0:
		return prose.Count(p.Waiting, "patch") + " waiting"
	}
	return "patches: " + prose.FirstNames(p.Names, p.Waiting, len(p.Names), ", ")
}

// copiesWords counts the copies of a backup, behind other words about it.
func copiesWords(have, places int) string {
	switch {
	case have < places:
		return fmt.Sprintf(", %d of %d copies", have, places)
	case have == 1:
		return ", 1 copy"
	case have > 1:
		return fmt.Sprintf(", %d copies", have)
	}
	return ""
}

// hostsLine returns the line of plain hosts in the daily report's details.
func (d Day) hostsLine(now time.Time) string {
	hosts := "hosts unknown"
	switch {
	case d.Roles == nil, d.Roles.WhyUncertain != "":
	case d.Roles.Down > 0:
		hosts = prose.Count(d.Roles.Down, "host") + " not healthy"
	case len(d.Unhealthy()) > 0:
		hosts = fmt.Sprintf("%d of %s healthy", len(d.Hosts)-len(d.Unhealthy()), prose.Count(len(d.Hosts), "host"))
	default:
		hosts = prose.Count(len(d.Hosts), "host") + " healthy"
	}

	if d.HasBackups() {
		hosts = d.backupWords(now) + " · " + hosts
	}
	return "@" + d.Name + ": " + d.OldestFix().Lead(now) + hosts + " · " + cmp.Or(d.osWords(now), "updates not read yet")
}

// osWords returns the last reading with its age, for the daily report; "" if there is none.
func (d Day) osWords(now time.Time) string {
	if d.OS == nil {
		return ""
	}
	u := d.Updates()
	after := ""
	if d.OS.Since != "" { // That run may have changed the nodes after the reading.
		after = ", before run " + d.OS.Since
	}
	return fmt.Sprintf("%s (read %s ago%s)", u, prose.Age(now, u.At), after)
}
