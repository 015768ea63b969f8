package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// details returns the cluster's line in the details, which has the backup's age, all patches, and the roles.
func (d Day) details(now time.Time) string {
	const withBackupAge = true
	if d.IsHosts() {
		return d.hostsLine(now, withBackupAge)
	}
	names := 0
	roles := "roles unknown"
	if d.Patches != nil {
		names = len(d.Patches.Names)
	}
	if d.Roles != nil {
		roles = prose.Count(d.Roles.Down, "role") + " down"
	}
	return "@" + d.Name + ": " + d.OldestFix().lead(now) + d.backupWords(now, withBackupAge) + " · " + patchWords(d.Patches, names) +
		" · " + roles + d.osSuffix(now)
}

// osSuffix returns the end of an ALS cluster's line, which is about the operating system; "" if nobody has read that.
func (d Day) osSuffix(now time.Time) string {
	if d.OS == nil {
		return ""
	}
	return " · OS: " + d.oldestUpdate().lead(now) + d.osWords(now)
}

// backupWords says how the last backup went: "backup 03:04 UTC, 1.2 GiB, verified, 2 copies". If the last export isn't good, the
// last good backup has only its age, unless whole is true.
func (d Day) backupWords(now time.Time, whole bool) string {
	if d.IsHosts() && len(d.Series) > 1 && d.Backup != nil {
		return d.seriesWords(now)
	}
	good := d.Backup
	newest := d.Newest
	if newest == nil || newest.Verdict == "verified" || good != nil && !newest.At.After(good.At) {
		if good == nil {
			return "no backup"
		}
		return "backup " + d.goodBackup(now, whole)
	}
	text := "backup " + newest.Verdict + " " + timeWords(newest.At, now, "at ") + "; "
	switch {
	case good == nil:
		return text + "there is no good one"
	case whole:
		return text + "the last good one: " + d.goodBackup(now, whole)
	}
	return text + "the last good one is " + prose.Age(now, cmp.Or(good.Begun, good.At)) + " old"
}

// goodBackup describes the last good backup: its time, its size, and its copies.
func (d Day) goodBackup(now time.Time, withAge bool) string {
	b := d.Backup
	made := cmp.Or(b.Begun, b.At) // A backup has the data from when its export began.
	text := timeWords(made, now, "")
	if withAge {
		text += ", " + prose.Age(now, made) + " old"
	}
	text += b.LeftOut() + ", " + prose.Size(b.Size) + ", verified"
	if !b.Restored.IsZero() {
		text += ", restored in a rehearsal"
	}
	text += copiesWords(b.Reachable(), d.Places)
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

// patchWords says which patches are waiting. It names at most names of them.
func patchWords(p *model.PatchCount, names int) string {
	switch {
	case p == nil, p.Waiting == 0 && p.Doubt != "": // Doubt is set if kato's own count differs from its list.
		return "patches unknown"
	case p.Waiting == 0:
		return "no patches waiting"
	case len(p.Names) == 0, names == 0:
		return prose.Count(p.Waiting, "patch") + " waiting"
	}
	return "patches: " + named(p.Names, p.Waiting, names, ", ")
}

// samePatches reports whether patches wait on both clusters, and the same ones.
func (d Day) samePatches(other judgedDay) bool {
	a, b := d.Patches, other.Patches
	return a != nil && b != nil && a.Waiting > 0 && a.Waiting == len(a.Names) && a.Waiting == b.Waiting && slices.Equal(a.Names, b.Names)
}

// together returns one line for clusters that are fine: the oldest of their backups, and the patches that wait on any of them.
func together(fine []judgedDay, now time.Time, names int) string {
	oldest := now
	waiting := model.PatchCount{}
	if !slices.ContainsFunc(fine, func(c judgedDay) bool { return c.HasBackups() }) {
		return "Their hosts are healthy · no security updates waiting"
	}
	for _, c := range fine {
		if b := c.Backup; b != nil && cmp.Or(b.Begun, b.At).Before(oldest) {
			oldest = cmp.Or(b.Begun, b.At)
		}
		for _, s := range c.Series {
			if s.Good != nil && !s.Due.IsZero() && s.Good.Taken().Before(oldest) {
				oldest = s.Good.Taken()
			}
		}
		if c.Patches != nil {
			waiting.Names = append(waiting.Names, c.Patches.Names...)
			waiting.Waiting = max(waiting.Waiting, c.Patches.Waiting)
		}
	}
	slices.Sort(waiting.Names)
	waiting.Names = slices.Compact(waiting.Names)
	waiting.Waiting = max(waiting.Waiting, len(waiting.Names))
	return "Their backups are verified, and at most " + prose.Age(now, oldest) + " old · " + patchWords(&waiting, names)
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
