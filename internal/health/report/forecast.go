package report

import (
	"cmp"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/health/forecast"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/machinestore"
)

// This file hands the work that waits on a cluster to package forecast.

// addForecast works out whether schedules will do a cluster's waiting updates, reboots and restarts in time, and stores the result in c.
// c has to contain the last known patches and updates already. If nothing waits, it reads no schedules.
func (rd *scheduledChangeReader) addForecast(in config.Cluster, c *Cluster) {
	work := append(rd.workOfItems(c), c.waitingPatches()...)
	if len(work) == 0 {
		return
	}

	c.Forecast = forecast.Judge(rd.readCluster(in), work, rd.now.In(in.Now().Location()))
	c.Forecast.Mark(c.Items)
}

// workOfItems returns the updates, reboots and restarts that a cluster's machines still need. It omits the muted hosts that don't answer,
// and the operating system of ALS nodes, which is no part of the cluster's health.
func (rd *scheduledChangeReader) workOfItems(c *Cluster) (work []forecast.Work) {
	if len(c.Items) == 0 {
		return nil
	}

	for _, item := range c.Items {
		isOnAnsweringHost := c.IsHosts() && !c.isKnownAway(item.Node)
		if isOnAnsweringHost || item.ALS != nil {
			work = append(work, forecast.WorkOf(item, c.machines[item.Node])...)
		}
	}

	// A version is held back as soon as any host fails with it. The records of the other hosts show that only after they are read again.
	for i, w := range work {
		if w.Kind == forecast.Fix && slices.ContainsFunc(w.Software, rd.isSuspect) {
			work[i].Kind = forecast.Held
		}
	}
	return work
}

// waitingPatches returns one piece of work for each waiting patch of ALS. It returns none unless all their names are known.
func (c Cluster) waitingPatches() (work []forecast.Work) {
	patches := c.Patches.patches()
	if patches == nil || len(patches.Names) != patches.Waiting {
		return nil
	}

	for _, name := range patches.Names {
		since := cmp.Or(c.PatchesSince[name], c.Patches.At)
		work = append(work, forecast.Work{
			Name:     name,
			Software: []model.Software{{Name: name}},
			Since:    since,
			Seen:     since,
			CanWait:  patches.Urgent == 0 || slices.Contains(patches.Mild, name),
		})
	}
	return work
}

// addUnrated works out whether schedules will install the unrated updates: those from a vendor's archive whose changelog names no CVE.
// It covers the plain hosts that answer, and omits versions with which a host failed. Without such updates, it reads no schedules.
func (rd *scheduledChangeReader) addUnrated(in config.Cluster, c *Cluster) {
	reading := c.Answering().OS
	hasReading := reading != nil && reading.Data.OS != nil
	if !c.IsHosts() || !hasReading {
		return
	}

	var nodes []model.OSNode
	for _, node := range reading.Data.OS.Nodes {
		var installable []machine.Unrated
		for _, update := range node.Fixes.Unrated {
			if !rd.isSuspect(model.Software{Name: update.Package, Version: update.Version}) {
				installable = append(installable, update)
			}
		}

		if len(installable) > 0 {
			node.Fixes.Unrated = installable
			nodes = append(nodes, node)
		}
	}

	if len(nodes) > 0 {
		c.stored.Unrated = forecast.JudgeUnrated(rd.readCluster(in), nodes, rd.now.In(in.Now().Location()))
	}
}

// isSuspect reports whether all clusters hold a version back, because a host failed with it. The first call reads the suspect versions.
func (rd *scheduledChangeReader) isSuspect(software model.Software) bool {
	if rd.suspects == nil {
		itemsByCluster, err := machinestore.Suspects(rd.tx)
		rd.noteError(err)

		rd.suspects = map[string]bool{}
		for _, items := range itemsByCluster {
			for _, item := range items {
				for _, version := range item.Subjects {
					rd.suspects[version] = true
				}
			}
		}
	}

	return rd.suspects[software.String()]
}
