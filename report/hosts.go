package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/config"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
	"alsbot/runs"
	"alsbot/store"
)

// This file has what differs for a cluster of plain hosts. Its part Roles says whether the hosts are healthy, and its part Patches
// is about the operating system. It has no maintenance mode, and only a procedure can back it up.

// IsHosts reports whether the cluster consists of plain hosts.
func (c Cluster) IsHosts() bool { return len(c.Hosts) > 0 }

// HasBackups reports whether alsbot can back the cluster up.
func (c Cluster) HasBackups() bool { return !c.IsHosts() || len(c.BackupProcedures) > 0 }

// BackUp returns the command that backs the cluster up; "" if there is none.
func (c Cluster) BackUp() model.Typed {
	switch {
	case !c.IsHosts():
		return model.Typed("export cluster @" + c.Name)
	case c.HasBackups():
		return model.Typed(c.BackupProcedures[0] + " @" + c.Name)
	}
	return ""
}

// backupProcedures returns the names of the procedures that produce a file on a cluster of plain hosts.
func backupProcedures(cfg *config.Config, in config.Cluster) (names []string) {
	produces := func(s config.Step) bool { return s.Produces != "" && s.On != "core" }
	for _, p := range cfg.Procedures {
		if (len(p.Clusters) == 0 || slices.Contains(p.Clusters, in.Name)) && slices.ContainsFunc(p.Steps, produces) {
			names = append(names, p.Name)
		}
	}
	return names
}

// readProduced fills in the backups of plain hosts: the files that their procedures have produced.
func (c *Cluster) readProduced(tx store.Tx, now time.Time) error {
	if !c.HasBackups() {
		return nil
	}
	all, err := runs.Backups(tx, c.Name)
	for _, b := range all {
		// File is empty for an archive of kato. A time in the future comes from a wrong clock.
		if b.File == "" || !slices.Contains(c.BackupProcedures, b.Operation) || b.At.After(now.Add(time.Minute)) {
			continue
		}
		if wrong := b.ReadingTrouble(now.AddDate(0, 0, -1)); wrong != "" {
			c.Archives = append(c.Archives, wrong)
		}
		if b.Good() && (c.Backup == nil || b.At.After(c.Backup.At)) {
			c.Backup = &b
		}
		// The field Of is the run that made a file. Among the files of one run, one that isn't verified counts.
		if n := c.Newest; n == nil || n.Of != b.Of && b.At.After(n.At) || n.Of == b.Of && b.Verdict != "verified" {
			c.Newest = &b
		}
	}
	return err
}

// judgeLastFile adds a concern if the last run that produced files has produced one that isn't verified.
func (c Cluster) judgeLastFile(list *concerns) {
	if n := c.Newest; c.Backup != nil && n != nil && n.Verdict != "verified" {
		run := cmp.Or(n.Of, n.Run)
		list.add(export, "run "+run, "its last backup, run %s, is %s", run, n.Verdict)
	}
}

// forHosts adapts the parts of a cluster's health to plain hosts.
func (h *Health) forHosts(c Cluster) {
	h.Roles.word = "hosts"
	h.Patches.word = "updates"
	h.Patches.Check = model.Typed(readOS + " @" + c.Name)
	h.Maintenance = Part{Name: h.Maintenance.Name, State: Good, absent: true}
	h.Backup.absent = !c.HasBackups()
}

// hostsLine returns the line of plain hosts in the daily report. With whole, it has the age of the backup.
func (d Day) hostsLine(now time.Time, whole bool) string {
	hosts := "hosts unknown"
	switch {
	case d.Roles == nil, d.Roles.Doubt != "":
	case d.Roles.Down > 0:
		hosts = prose.Count(d.Roles.Down, "host") + " not healthy"
	case len(d.unwell()) > 0:
		hosts = fmt.Sprintf("%d of %s healthy", len(d.Hosts)-len(d.unwell()), prose.Count(len(d.Hosts), "host"))
	default:
		hosts = prose.Count(len(d.Hosts), "host") + " healthy"
	}
	if d.HasBackups() {
		hosts = d.backupWords(now, whole) + " · " + hosts
	}
	return "@" + d.Name + ": " + d.OldestFix().lead(now) + hosts + " · " + cmp.Or(d.osWords(now), "updates not read yet")
}
