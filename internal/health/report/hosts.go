package report

import (
	"time"

	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/health/problem"
	"alsbot/internal/model"
)

// This file contains what differs for a cluster of plain hosts. Its part Roles says whether the hosts are healthy, and its part Patches
// is about the operating system. Such a cluster has no maintenance mode, and only sources and procedures back it up.

// IsHosts reports whether the cluster consists of plain hosts.
func (c Cluster) IsHosts() bool { return len(c.Hosts) > 0 }

// HasBackups reports whether alsbot can back the cluster up.
func (c Cluster) HasBackups() bool { return !c.IsHosts() || c.Sources || len(c.BackupProcedures) > 0 }

// BackUp returns the command that backs the cluster up; "" if there is none.
func (c Cluster) BackUp() model.Typed {
	switch {
	case !c.IsHosts():
		return model.Typed("export cluster @" + c.Name)
	case c.Sources:
		return model.Typed(hostbackup.Take.Name + " @" + c.Name)
	case c.HasBackups():
		return model.Typed(c.BackupProcedures[0] + " @" + c.Name)
	}
	return ""
}

// adaptToHosts changes the topics of a cluster's health from those of ALS to those of plain hosts. The hosts replace the roles,
// the operating system's updates replace the patches, and there is no maintenance mode.
func (h *Health) adaptToHosts(c Cluster, now time.Time) {
	h.Roles.word = "hosts"
	h.Patches = Part{
		Name:  problem.OfPatches,
		At:    c.Updates().At,
		Why:   c.WhyOSIsStale(now),
		Check: model.Typed(readOS + " @" + c.Name),
		word:  "updates",
		busy:  c.outdatedByWork(c.OS),
	}
	h.Maintenance = Part{Name: problem.OfMaintenance, absent: true}
	h.Backup.absent = !c.HasBackups() && len(c.Series) == 0
}
