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

// backupTrouble describes what is wrong with a cluster's last backup. It contains one text for the section's headline,
// and one for the line about the backup. Both are "" if the last backup is good and recent.
type backupTrouble struct{ headline, line string }

// backupTrouble describes the worst fault of the cluster's backups. A series is one thing that is backed up regularly, such as a database.
// The texts name the affected series, unless a single series stands for the whole cluster.
func (d Day) backupTrouble(now time.Time) backupTrouble {
	overview := d.BackupOverview(now)
	fault, affected := overview.Worst()
	standsAlone := len(affected) > 0 && overview.StandsAlone(affected[0])

	switch {
	case fault == series.Failed && standsAlone:
		failure := "failed " + atTime(affected[0].LastAt, now)
		return backupTrouble{"backup " + failure, failure}
	case fault == series.Suspect && standsAlone:
		return backupTrouble{"the last backup is suspect", "suspect since " + shortTime(affected[0].LastAt, now)}
	// Former is a good backup of a machine that had the cluster's name before.
	case fault == series.None && d.Former != nil:
		return backupTrouble{"its only backups are of another core", "only of another core"}
	// BackingUp is the ID of a backup run that is in progress.
	case fault == series.None && d.BackingUp != "":
		return backupTrouble{"the first backup is still running", "the first one is still running"}
	case fault == series.None:
		return backupTrouble{"no backup", "none"}
	case fault == series.Overdue && standsAlone:
		return backupTrouble{"the backup is overdue", "overdue"}
	}

	phrases, ok := faultPhrases[fault]
	// All is fine, or the fault gets a line of its own, as a missing copy does.
	if !ok {
		return backupTrouble{}
	}

	names := nameSeries(affected)
	return backupTrouble{"the backup of " + names + " " + phrases.headline, phrases.line + " for " + names}
}

// faultPhrases contains the words that go with the name of a faulty series. The faults of copies and of earlier rehearsals
// are missing here, because they get lines of their own.
var faultPhrases = map[series.Fault]backupTrouble{
	series.Failed:     {"failed", "failed"},
	series.Suspect:    {"is suspect", "suspect"},
	series.Unloadable: {"didn't load", "didn't load"},
	series.Overdue:    {"is overdue", "overdue"},
	series.Incomplete: {"is incomplete", "incomplete"},
	series.OutOfReach: {"is out of reach", "out of reach"},
}

// failedBackup returns the state of the cluster's backup, if the newest attempt failed or is suspect. Otherwise it returns nil.
// It considers only a backup that stands for the whole cluster, and not one of several databases, for example.
func (d Day) failedBackup(now time.Time) *series.State {
	overview := d.BackupOverview(now)
	failed := overview.With(series.Failed, series.Suspect)
	if len(failed) > 0 && overview.StandsAlone(failed[0]) {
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

// sumGoodSeries counts the things, such as databases, whose newest backup is verified and recent.
// It also adds up the sizes of those backups, and finds the oldest of them.
func sumGoodSeries(overview series.Overview) goodSeries {
	good := goodSeries{oldest: overview.Now}
	for _, s := range overview.Verified() {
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
func nameSeries(states []series.State) string {
	return prose.FirstNames([]string{printed.Printable(states[0].String(), report.MaxHeadline)}, len(states), 1, "")
}

// backupLine returns the text of a cluster's "Backup:" line: what is wrong, and which good backup exists.
// It doesn't repeat the section's headline, and returns "" if nothing is left to say.
func (w *sectionWriter) backupLine(d Day, headline problem.Line) string {
	trouble := d.backupTrouble(w.now).line
	if !d.HasBackups() && trouble == "" {
		return "not set up"
	}

	good := w.describeGoodBackup(d, headline, trouble != "")
	// A backup is in progress, and it isn't the first.
	if d.BackingUp != "" && d.Backup != nil {
		good = joinClauses("; ", good, "a new one is running")
	}

	if isBackupProblem(headline) {
		return good
	}
	return joinClauses("; ", trouble, good)
}

// describeGoodBackup returns the part of a cluster's "Backup:" line that is about its last good backup, or "".
// Examples are "verified at 03:04, 1.2 GiB, 2 copies", and "3 of 4 verified" if several things, such as databases, are backed up.
// hasTrouble is true if something is wrong with the cluster's backups. The text can then be shorter.
func (w *sectionWriter) describeGoodBackup(d Day, headline problem.Line, hasTrouble bool) string {
	backup := d.Backup
	newestFailed := d.failedBackup(w.now) != nil
	if backup == nil {
		if newestFailed {
			return "no good one"
		}
		return ""
	}

	overview := d.BackupOverview(w.now)
	if d.hasSeveralSeries() {
		good := sumGoodSeries(overview)
		text := fmt.Sprintf("%d of %d verified", good.count, len(d.Series))
		if !hasTrouble && good.count > 0 {
			text += " " + atTime(good.oldest, w.now) + w.sizeAndCopies(good.size, overview.Copies(), d.Places, headline)
		}
		return text
	}

	isHostsOrOverdue := d.IsHosts() || overview.Series[0].IsOverdue(w.now)
	showsOnlyAge := hasTrouble && isHostsOrOverdue
	if newestFailed || showsOnlyAge {
		return "last " + backup.Quality() + " one " + roughAge(w.now, backup.Taken()) + " old"
	}

	text := "verified " + atTime(backup.Taken(), w.now) + backup.LeftOut()
	text += w.sizeAndCopies(archives.DataSize(*backup), overview.Copies(), d.Places, headline)
	// alsbot can reach neither the archive nor a copy now.
	if backup.Unseen() != "" {
		text += ", out of reach"
	}
	return text
}

// sizeAndCopies returns the end of a good backup's line, such as ", 1.2 GiB, 2 copies". It doesn't repeat the headline.
// The shorter layouts of the message (w.extras is false) omit the size, and mention the copies only if there are fewer than wanted.
func (w *sectionWriter) sizeAndCopies(size int64, copies, wantedCopies int, headline problem.Line) (text string) {
	if w.extras && headline.Kind != problem.BackupSize {
		text = ", " + prose.Size(size)
	}

	showsCopies := w.extras || copies < wantedCopies
	if showsCopies && headline.Kind != problem.CopyMissing {
		text += copiesWords(copies, wantedCopies)
	}
	return text
}

// sharedBackups returns the text of the "Backups:" line in a section for several clusters. It names those whose backup isn't good.
func sharedBackups(clusters []judgedDay, now time.Time) string {
	var troubled, partial []string
	verified, notSetUp := 0, 0
	oldest := now
	for _, c := range clusters {
		// Each find is data on a host that no backup covers.
		if len(c.Coverage.Finds) > 0 {
			partial = append(partial, c.Name)
		}

		switch {
		case c.backupTrouble(now).line != "":
			troubled = append(troubled, c.Name)
		case c.Backup == nil:
			notSetUp++
		default:
			verified++
			oldestOfSeries := sumGoodSeries(c.BackupOverview(now)).oldest
			oldest = slices.MinFunc([]time.Time{oldest, c.Backup.Taken(), oldestOfSeries}, time.Time.Compare)
		}
	}

	var parts []string
	if len(troubled) > 0 {
		parts = append(parts, "failed or missing on "+report.NameClusters(troubled))
	}
	if verified > 0 {
		parts = append(parts, fmt.Sprintf("%d verified, at most %s old", verified, prose.Age(now, oldest)))
	}
	if len(partial) > 0 {
		parts = append(parts, "some data has none on "+report.NameClusters(partial))
	}
	if notSetUp > 0 && len(parts) > 0 {
		parts = append(parts, fmt.Sprintf("%d not set up", notSetUp))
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
