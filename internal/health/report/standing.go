package report

import (
	"cmp"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/series"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file reads a cluster's backups, and hands them to package series, which judges them.

// BackupOverview returns the state of all the cluster's backup series. A series is one thing that is backed up regularly,
// such as a database, or the export of a whole ALS cluster. Every screen prints this value.
func (c Cluster) BackupOverview(now time.Time) series.Overview {
	overview := series.Overview{Series: slices.Clone(c.Series), Now: now, Limit: c.Limit, Lacks: c.HasBackups() && c.Backup == nil}

	// Plain hosts that should have backups, but have no series yet, are judged as a whole, like ALS.
	lacksSeries := len(c.Series) == 0 && c.HasBackups()
	if !c.IsHosts() || lacksSeries {
		overview.Series = slices.Insert(overview.Series, 0, c.wholeSeries())
	} else {
		// Even without a schedule, the newest backup has to become overdue at some time.
		overview.Series = series.WithWatch(overview.Series, c.Backup, c.Limit)
	}
	return overview
}

// wholeSeries sums up the exports of the whole cluster: the last good one, the outcome of the newest, and where copies exist.
// The next export is due when the last good one is c.Limit old, whatever the schedules say.
func (c Cluster) wholeSeries() series.State {
	state := series.State{Name: "@" + c.Name, Command: "export cluster", Good: c.Backup}
	if newest := c.Newest; newest != nil {
		isAfterLastGood := c.Backup == nil || newest.At.After(c.Backup.At)
		if isAfterLastGood {
			state.Last, state.LastAt = newest.Verdict, newest.At
			state.Run = cmp.Or(newest.Of, newest.Run)
		}
	}
	if c.Backup == nil {
		return state
	}

	state.Rehearsed = c.Restored
	if !state.HasFailed() {
		state.Last = backups.Verified
	}
	if c.Limit > 0 {
		state.Due = c.Backup.At.Add(c.Limit)
	}

	var earlier []runs.Backup
	for _, export := range c.Exports {
		if export.At.Before(c.Backup.At) {
			earlier = append(earlier, export)
		}
	}
	state.Locations = series.Locate(append(earlier, *c.Backup), c.Locations)
	return state
}

// hasPlausibleTime reports whether a backup's time can be true. A backup from the future would never become too old.
func hasPlausibleTime(b runs.Backup, now time.Time) bool { return b.At.Before(now.Add(time.Minute)) }

// noteTrouble adds a clause to c.Archives if a recent check of a backup's file found something wrong, such as damage.
func (c *Cluster) noteTrouble(b runs.Backup, now time.Time) {
	if clause := b.ReadingTrouble(now.Add(-backupstore.TroubleBack)); clause != "" {
		c.Archives = append(c.Archives, clause)
	}
}

// readExports fills in the backups of an ALS cluster: the newest export, the last good one, the recent ones, and the last test restore.
// archives contains the records of its archives, the oldest first.
func (c *Cluster) readExports(tx store.Tx, cfg *config.Config, archives []runs.Backup, now time.Time) error {
	core, err := runs.Core(tx, c.Name)
	if err != nil {
		return err
	}

	hasScratchCluster := slices.ContainsFunc(cfg.Clusters, func(other config.Cluster) bool { return other.Scratch })
	for _, backup := range archives {
		backup.Members = nil // The list of an archive's files is large, and no report needs it.
		isExport := backup.Whole() && hasPlausibleTime(backup, now)
		isGoodExport := isExport && backup.Good()

		if !runs.SameCore(backup.Core, core) { // The backup is of a machine that had the cluster's name before.
			if isGoodExport {
				c.Former = &backup
			}
			continue
		}

		if isExport {
			c.Newest = new(backup)
		}
		if isGoodExport {
			c.Backup = new(backup)
		}

		backup.Core = nil
		c.noteTrouble(backup, now)
		// Without a scratch cluster, no test restore is possible, so none can become overdue.
		if hasScratchCluster && backup.Restored.After(c.Restored) {
			c.Restored = backup.Restored
		}

		isVerifiedExport := backup.Whole() && backup.Verdict == backups.Verified
		isRecent := now.Sub(backup.At) < backupstore.ExportsBack && !backup.At.After(now)
		if isVerifiedExport && isRecent {
			c.Exports = append(c.Exports, backup)
		}
	}

	if c.Backup != nil {
		c.Former = nil
	}
	return nil
}

// readProduced fills in the newest backup of a cluster of plain hosts, the backup that represents the cluster, and any damage to files.
// It considers only the files of backup.sources and of the backup procedures that the config still has.
func (c *Cluster) readProduced(archives []runs.Backup, now time.Time) {
	for _, backup := range archives {
		isOfSource := backup.Source != nil && c.Sources
		isConfigured := isOfSource || slices.Contains(c.BackupProcedures, backup.Operation)
		isKatoArchive := backup.File == ""
		if isKatoArchive || !isConfigured || !hasPlausibleTime(backup, now) {
			continue
		}

		c.noteTrouble(backup, now)
		if replacesNewest(backup, c.Newest) {
			c.Newest = &backup
		}
	}

	c.chooseBackup(now)
}

// replacesNewest reports whether a file should count as a cluster's newest backup instead of newest, which may be nil.
// A file of a later run does. Among the files of one run, a file that isn't verified counts.
func replacesNewest(file runs.Backup, newest *runs.Backup) bool {
	switch {
	case newest == nil:
		return true
	case file.Of == newest.Of: // The field Of is the run that made a file.
		return file.Verdict != backups.Verified
	default:
		return file.At.After(newest.At)
	}
}

// representsBetter reports whether a good backup stands for its cluster better than another one, which may be nil. The newer one does,
// but a backup with --of never beats a full one: daily deploys must not hide that the full backups have stopped.
func representsBetter(backup, other *runs.Backup) bool {
	switch {
	case other == nil:
		return true
	case backup.Selective != other.Selective:
		return other.Selective
	default:
		return backup.At.After(other.At)
	}
}

// chooseBackup sets c.Backup, the one backup that represents a cluster of plain hosts, which may back up many databases and paths.
// It takes the last good backup of whichever is overdue longest, or else the newest good one of backup.sources or of a backup procedure.
func (c *Cluster) chooseBackup(now time.Time) {
	for _, state := range c.Series {
		good := state.Good
		if good == nil {
			continue
		}

		isOfSourceOrProcedure := good.Source != nil || slices.Contains(c.BackupProcedures, good.Operation)
		if isOfSourceOrProcedure && representsBetter(good, c.Backup) {
			c.Backup = good
		}
	}

	// This has to come second, because BackupOverview depends on the newest backup.
	for _, state := range c.BackupOverview(now).With(series.Overdue) {
		if state.Good != nil {
			c.Backup = state.Good
			return
		}
	}
}
