package report

import (
	"cmp"
	"maps"
	"slices"

	"alsbot/config"
	"alsbot/internal/model"
	"alsbot/internal/present/outlook"
	"alsbot/internal/records/machinestore"
)

// This file hands the work that waits on a cluster to package outlook.

// addOutlook decides about the work that waits on a cluster whose readings are complete. Without such work, it reads nothing.
func (rd *routineReader) addOutlook(in config.Cluster, c *Cluster) {
	var work []outlook.Work
	if len(c.Items) > 0 {
		machines, err := machinestore.States(rd.tx, in.Name)
		rd.note(err)
		for _, item := range c.Items {
			if c.IsHosts() && !c.isKnownAway(item.Node) || item.ALS != nil { // The operating system of ALS nodes is no part of the health.
				work = append(work, outlook.WorkOf(item, machines[item.Node])...)
			}
		}
	}
	for i, w := range work { // The record of a host learns of a suspect version only at its next reading.
		if w.Kind == outlook.Fix && slices.ContainsFunc(w.Software, rd.isSuspect) {
			work[i].Kind = outlook.Held
		}
	}
	if count := c.Patches.patches(); count != nil && len(count.Names) == count.Waiting {
		for _, name := range count.Names {
			since := cmp.Or(c.PatchesSince[name], c.Patches.At)
			work = append(work, outlook.Work{Name: name, Software: []model.Software{{Name: name}}, Since: since, Seen: since,
				CanWait: count.Urgent == 0 || slices.Contains(count.Mild, name)})
		}
	}
	if len(work) > 0 {
		c.Outlook = outlook.Judge(rd.cluster(in), work, rd.now.In(in.Now().Location()))
		c.Outlook.Mark(c.Items)
	}
}

// isSuspect reports whether every patch holds a version back, because a host has failed with it.
func (rd *routineReader) isSuspect(one model.Software) bool {
	if rd.suspects == nil {
		all, err := machinestore.Suspects(rd.tx)
		rd.note(err)
		rd.suspects = map[string]bool{}
		for _, item := range slices.Concat(slices.Collect(maps.Values(all))...) {
			for _, version := range item.Subjects {
				rd.suspects[version] = true
			}
		}
	}
	return rd.suspects[one.String()]
}
