package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/backups"
	"alsbot/internal/present/series"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file writes the line about a cluster's backup in the daily report's message.

// backupTrouble says what is wrong with a cluster's last backup, for the section's headline and for the backup's line.
// Both are "" if that backup is good and recent.
type backupTrouble struct{ headline, line string }

func (d Day) backupTrouble(now time.Time) backupTrouble {
	failed := slices.DeleteFunc(slices.Clone(d.Series), func(s series.State) bool { return !s.HasFailed() })
	unloadable := slices.DeleteFunc(slices.Clone(d.Series), func(s series.State) bool {
		return s.Unrestorable == "" || s.Last == backups.Verified
	})
	late := d.overdue(now)
	switch whole := d.failedBackup(); {
	case whole != nil && whole.Verdict == backups.Failed:
		became := "failed " + atTime(whole.At, now)
		return backupTrouble{"backup " + became, became}
	case whole != nil:
		return backupTrouble{"the last backup is " + whole.Verdict, whole.Verdict + " since " + shortTime(whole.At, now)}
	case len(failed) > 0 && failed[0].Last == backups.Failed:
		return backupTrouble{"the backup of " + nameSeries(failed) + " failed", "failed for " + nameSeries(failed)}
	case len(failed) > 0:
		return backupTrouble{"the backup of " + nameSeries(failed) + " is suspect", "suspect for " + nameSeries(failed)}
	case len(unloadable) > 0:
		return backupTrouble{"the backup of " + nameSeries(unloadable) + " didn't load", "didn't load for " + nameSeries(unloadable)}
	case d.HasBackups() && d.Backup == nil && d.Former != nil:
		return backupTrouble{"its only backups are of another core", "only of another core"}
	case d.HasBackups() && d.Backup == nil:
		return backupTrouble{"no backup", "none"}
	case len(late) > 0 && (len(d.Series) > 1 || !d.IsHosts()):
		return backupTrouble{"the backup of " + nameSeries(late) + " is overdue", "overdue for " + nameSeries(late)}
	case len(late) > 0, d.isBackupOld(now):
		return backupTrouble{"the backup is overdue", "overdue"}
	case len(d.lacking()) > 0:
		return backupTrouble{"the backup of " + nameSeries(d.lacking()) + " is incomplete", "incomplete for " + nameSeries(d.lacking())}
	}
	return backupTrouble{}
}

// failedBackup returns the newest backup if it isn't good, and stands for the whole cluster.
func (d Day) failedBackup() *backups.Archive {
	newest := d.Newest
	if d.hasSeveralSeries() || newest == nil || newest.Verdict == backups.Verified || (d.Backup != nil && !newest.At.After(d.Backup.At)) {
		return nil
	}
	return newest
}

func (c Cluster) hasSeveralSeries() bool { return c.IsHosts() && len(c.Series) > 1 }

// nameSeries names the first of some series, and counts the others.
func nameSeries(all []series.State) string {
	return named([]string{printed.Printable(all[0].String(), maxHeadline)}, len(all), 1, "")
}

// backupLine says how a cluster's backup stands, without what the headline says. It returns "" if nothing is left to say.
func (w *sectionWriter) backupLine(d Day, headline Concern) string {
	trouble := d.backupTrouble(w.now).line
	good := ""
	switch several := d.goodSeries(w.now); {
	case !d.HasBackups() && trouble == "":
		return "not set up"
	case d.hasSeveralSeries() && d.Backup != nil && trouble != "":
		good = fmt.Sprintf("%d of %d verified", several.count, len(d.Series))
	case d.hasSeveralSeries() && d.Backup != nil:
		good = fmt.Sprintf("%d of %d verified", several.count, len(d.Series))
		if several.count > 0 {
			good += " " + atTime(several.oldest, w.now) + w.extent(several.size, several.copies, d.Places, headline)
		}
	case d.Backup == nil && d.failedBackup() != nil:
		good = "no good one"
	case d.Backup == nil:
	case d.failedBackup() != nil, trouble != "" && (d.IsHosts() || d.isBackupOld(w.now)):
		good = "last good one " + prose.Age(w.now, d.Backup.Taken()) + " old"
	default:
		b := d.Backup
		good = "verified " + atTime(b.Taken(), w.now) + b.LeftOut() + w.extent(b.Size, b.Reachable(), d.Places, headline)
		if b.Unseen() != "" {
			good += ", out of reach"
		}
	}
	if headline.topic == topicBackup {
		return good
	}
	return joinClauses("; ", trouble, good)
}

// extent returns the size and the copies of a good backup, as the end of its line.
func (w *sectionWriter) extent(size int64, have, places int, headline Concern) (text string) {
	if w.extras && headline.Kind != sizes {
		text = ", " + prose.Size(size)
	}
	if (w.extras || have < places) && headline.Kind != copies {
		text += copiesWords(have, places)
	}
	return text
}

// sharedBackups sums up the backups of several clusters. It names the clusters whose backup isn't good.
func sharedBackups(clusters []judgedDay, now time.Time) string {
	var bad []string
	verified, without := 0, 0
	oldest := now
	for _, c := range clusters {
		switch {
		case c.backupTrouble(now).line != "":
			bad = append(bad, c.Name)
		case c.Backup == nil:
			without++
		default:
			verified++
			oldest = slices.MinFunc([]time.Time{oldest, c.Backup.Taken(), c.goodSeries(now).oldest}, time.Time.Compare)
		}
	}
	var parts []string
	if len(bad) > 0 {
		parts = append(parts, "failed or missing on "+NameClusters(bad))
	}
	if verified > 0 {
		parts = append(parts, fmt.Sprintf("%d verified, at most %s old", verified, prose.Age(now, oldest)))
	}
	if without > 0 && len(parts) > 0 {
		parts = append(parts, fmt.Sprintf("%d not set up", without))
	}
	return cmp.Or(joinClauses("; ", parts...), "not set up")
}
