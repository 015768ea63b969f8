package daily

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/health/series"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file writes the line about a cluster's backup in the daily report's message.

// backupTrouble says what is wrong with a cluster's last backup, for the section's headline and for the backup's line.
// Both are "" if that backup is good and recent.
type backupTrouble struct{ headline, line string }

func (d Day) backupTrouble(now time.Time) backupTrouble {
	st := d.Standing(now)
	fault, all := st.Worst()
	switch alone := len(all) > 0 && st.StandsAlone(all[0]); {
	case fault == series.Failed && alone:
		became := "failed " + atTime(all[0].LastAt, now)
		return backupTrouble{"backup " + became, became}
	case fault == series.Suspect && alone:
		return backupTrouble{"the last backup is suspect", "suspect since " + shortTime(all[0].LastAt, now)}
	case fault == series.None && d.Former != nil:
		return backupTrouble{"its only backups are of another core", "only of another core"}
	case fault == series.None && d.BackingUp != "":
		return backupTrouble{"the first backup is still running", "the first one is still running"}
	case fault == series.None:
		return backupTrouble{"no backup", "none"}
	case fault == series.Overdue && alone:
		return backupTrouble{"the backup is overdue", "overdue"}
	}

	// The faults of copies and of earlier rehearsals have lines of their own.
	words, isStated := map[series.Fault][2]string{
		series.Failed: {"failed", "failed"}, series.Suspect: {"is suspect", "suspect"}, series.Unloadable: {"didn't load", "didn't load"},
		series.Overdue: {"is overdue", "overdue"}, series.Incomplete: {"is incomplete", "incomplete"},
		series.OutOfReach: {"is out of reach", "out of reach"},
	}[fault]
	if !isStated {
		return backupTrouble{}
	}

	return backupTrouble{"the backup of " + nameSeries(all) + " " + words[0], words[1] + " for " + nameSeries(all)}
}

// failedBackup returns the series that stands for the whole cluster, if its newest backup has failed or is suspect.
func (d Day) failedBackup(now time.Time) *series.State {
	st := d.Standing(now)
	if failed := st.With(series.Failed, series.Suspect); len(failed) > 0 && st.StandsAlone(failed[0]) {
		return &failed[0]
	}
	return nil
}

// goodSeries sums up the series whose last backup is verified and recent.
type goodSeries struct {
	count  int
	size   int64
	oldest time.Time // oldest is the present time if there is no such series.
}

func sumUp(st series.Overview) goodSeries {
	good := goodSeries{oldest: st.Now}
	for _, s := range st.Verified() {
		good.count++
		good.size = prose.AddSizes(good.size, archives.DataSize(*s.Good))
		if s.Good.Taken().Before(good.oldest) {
			good.oldest = s.Good.Taken()
		}
	}
	return good
}

func (d Day) hasSeveralSeries() bool { return d.IsHosts() && len(d.Series) > 1 }

// nameSeries names the first of some series, and counts the others.
func nameSeries(all []series.State) string {
	return prose.FirstNames([]string{printed.Printable(all[0].String(), report.MaxHeadline)}, len(all), 1, "")
}

// backupLine says how a cluster's backup stands, without what the headline says. It returns "" if nothing is left to say.
func (w *sectionWriter) backupLine(d Day, headline problem.Line) string {
	trouble := d.backupTrouble(w.now).line
	good := ""
	st := d.Standing(w.now)
	switch several := sumUp(st); {
	case !d.HasBackups() && trouble == "":
		return "not set up"
	case d.hasSeveralSeries() && d.Backup != nil && trouble != "":
		good = fmt.Sprintf("%d of %d verified", several.count, len(d.Series))
	case d.hasSeveralSeries() && d.Backup != nil:
		good = fmt.Sprintf("%d of %d verified", several.count, len(d.Series))
		if several.count > 0 {
			good += " " + atTime(several.oldest, w.now) + w.extent(several.size, st.Copies(), d.Places, headline)
		}
	case d.Backup == nil && d.failedBackup(w.now) != nil:
		good = "no good one"
	case d.Backup == nil:
	case d.failedBackup(w.now) != nil, trouble != "" && (d.IsHosts() || st.Series[0].IsOverdue(w.now)):
		good = "last " + d.Backup.Quality() + " one " + roughAge(w.now, d.Backup.Taken()) + " old"
	default:
		b := d.Backup
		good = "verified " + atTime(b.Taken(), w.now) + b.LeftOut() + w.extent(archives.DataSize(*b), st.Copies(), d.Places, headline)
		if b.Unseen() != "" {
			good += ", out of reach"
		}
	}

	if d.BackingUp != "" && d.Backup != nil {
		good = joinClauses("; ", good, "a new one is running")
	}
	if isOfBackup(headline) {
		return good
	}
	return joinClauses("; ", trouble, good)
}

// extent returns the size and the copies of a good backup, as the end of its line.
func (w *sectionWriter) extent(size int64, have, places int, headline problem.Line) (text string) {
	if w.extras && headline.Kind != problem.BackupSize {
		text = ", " + prose.Size(size)
	}
	if (w.extras || have < places) && headline.Kind != problem.CopyMissing {
		text += copiesWords(have, places)
	}
	return text
}

// sharedBackups sums up the backups of several clusters. It names the clusters whose backup isn't good.
func sharedBackups(clusters []judgedDay, now time.Time) string {
	var bad, partial []string
	verified, without := 0, 0
	oldest := now
	for _, c := range clusters {
		if len(c.Coverage.Finds) > 0 {
			partial = append(partial, c.Name)
		}

		switch {
		case c.backupTrouble(now).line != "":
			bad = append(bad, c.Name)
		case c.Backup == nil:
			without++
		default:
			verified++
			oldest = slices.MinFunc([]time.Time{oldest, c.Backup.Taken(), sumUp(c.Standing(now)).oldest}, time.Time.Compare)
		}
	}

	var parts []string
	if len(bad) > 0 {
		parts = append(parts, "failed or missing on "+report.NameClusters(bad))
	}
	if verified > 0 {
		parts = append(parts, fmt.Sprintf("%d verified, at most %s old", verified, prose.Age(now, oldest)))
	}
	if len(partial) > 0 {
		parts = append(parts, "some data has none on "+report.NameClusters(partial))
	}
	if without > 0 && len(parts) > 0 {
		parts = append(parts, fmt.Sprintf("%d not set up", without))
	}

	return cmp.Or(joinClauses("; ", parts...), "not set up")
}

// roughAge leaves the minutes out of an age of ten hours or more, so that its line fits on a phone.
func roughAge(now, taken time.Time) string {
	if age := now.Sub(taken); age >= 10*time.Hour {
		taken = now.Add(-age.Round(time.Hour))
	}
	return prose.Age(now, taken)
}
