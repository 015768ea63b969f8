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

// Standing returns how the cluster's backups stand. Every screen prints this value.
func (c Cluster) Standing(now time.Time) series.Overview {
	st := series.Overview{Series: slices.Clone(c.Series), Now: now, Limit: c.Limit, Lacks: c.HasBackups() && c.Backup == nil}
	if !c.IsHosts() || (len(c.Series) == 0 && c.HasBackups()) {
		st.Series = slices.Insert(st.Series, 0, c.wholeSeries())
	} else {
		st.Series = series.WithWatch(st.Series, c.Backup, c.Limit)
	}
	return st
}

// wholeSeries returns the series of the exports of the whole cluster. Its due time doesn't depend on schedules.
func (c Cluster) wholeSeries() series.State {
	s := series.State{Name: "@" + c.Name, Command: "export cluster", Good: c.Backup, Rehearsed: c.Restored}
	if last := c.Newest; last != nil && (c.Backup == nil || last.At.After(c.Backup.At)) {
		s.Last, s.LastAt = last.Verdict, last.At
		s.Run = cmp.Or(last.Of, last.Run)
	}

	if c.Backup == nil {
		s.Rehearsed = time.Time{}
		return s
	}

	if !s.HasFailed() {
		s.Last = backups.Verified
	}
	if c.Limit > 0 {
		s.Due = c.Backup.At.Add(c.Limit)
	}

	earlier := slices.DeleteFunc(slices.Clone(c.Exports), func(b runs.Backup) bool { return !b.At.Before(c.Backup.At) })
	s.Locations = series.Locate(append(earlier, *c.Backup), c.Locations)
	return s
}

// isDated reports whether a backup has a time that can be true. One from the future would never become too old.
func isDated(b runs.Backup, now time.Time) bool { return b.At.Before(now.Add(time.Minute)) }

func (c *Cluster) noteTrouble(b runs.Backup, now time.Time) {
	if wrong := b.ReadingTrouble(now.Add(-backupstore.TroubleBack)); wrong != "" {
		c.Archives = append(c.Archives, wrong)
	}
}

// readExports fills in the backups of an ALS cluster.
func (c *Cluster) readExports(tx store.Tx, cfg *config.Config, all []runs.Backup, now time.Time) error {
	core, err := runs.Core(tx, c.Name)
	rehearses := slices.ContainsFunc(cfg.Clusters, func(c config.Cluster) bool { return c.Scratch })
	for _, b := range all {
		b.Members = nil // The list of an archive's files is large, and no report needs it.
		counts := b.Whole() && isDated(b, now)
		if !runs.SameCore(b.Core, core) { // The backup is of a machine that had the cluster's name before.
			if counts && b.Good() {
				c.Former = &b
			}
			continue
		}

		if counts {
			c.Newest = new(b)
		}
		if counts && b.Good() {
			c.Backup = new(b)
		}

		b.Core = nil
		c.noteTrouble(b, now)
		if rehearses && b.Restored.After(c.Restored) {
			c.Restored = b.Restored
		}
		if b.Whole() && b.Verdict == backups.Verified && now.Sub(b.At) < backupstore.ExportsBack && !b.At.After(now) {
			c.Exports = append(c.Exports, b)
		}
	}

	if c.Backup != nil {
		c.Former = nil
	}
	return err
}

// readProduced fills in the backups of plain hosts: the files of their sources and procedures.
func (c *Cluster) readProduced(all []runs.Backup, now time.Time) {
	for _, b := range all {
		// File is empty for an archive of kato.
		isWanted := slices.Contains(c.BackupProcedures, b.Operation) || (b.Source != nil && c.Sources)
		if b.File == "" || !isWanted || !isDated(b, now) {
			continue
		}
		c.noteTrouble(b, now)
		// The field Of is the run that made a file. Among the files of one run, one that isn't verified counts.
		if n := c.Newest; n == nil || n.Of != b.Of && b.At.After(n.At) || n.Of == b.Of && b.Verdict != backups.Verified {
			c.Newest = &b
		}
	}

	// The series that is overdue longest speaks for the cluster, or else the newest one.
	for _, s := range c.Series {
		counts := s.Good != nil && (s.Good.Source != nil || slices.Contains(c.BackupProcedures, s.Good.Operation))
		if counts && (c.Backup == nil || s.Good.At.After(c.Backup.At)) {
			c.Backup = s.Good
		}
	}

	late := c.Standing(now).With(series.Overdue)
	if i := slices.IndexFunc(late, func(s series.State) bool { return s.Good != nil }); i >= 0 {
		c.Backup = late[i].Good
	}
}
