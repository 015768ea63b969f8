package report

import (
	"cmp"
	"maps"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/health/forecast"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/machinestore"
)

// This file hands the work that waits on a cluster to package forecast.

// addForecast decides about the work that waits on a cluster whose readings are complete. Without such work, it reads nothing.
func (rd *scheduledChangeReader) addForecast(in config.Cluster, c *Cluster) {
	var work []forecast.Work
	if len(c.Items) > 0 {
		machines, err := machinestore.States(rd.tx, in.Name)
		rd.note(err)
		for _, item := range c.Items {
			if c.IsHosts() && !c.isKnownAway(item.Node) || item.ALS != nil { // The operating system of ALS nodes is no part of the health.
				work = append(work, forecast.WorkOf(item, machines[item.Node])...)
			}
		}
	}

	for i, w := range work { // The record of a host learns of a suspect version only at its next reading.
		if w.Kind == forecast.Fix && slices.ContainsFunc(w.Software, rd.isSuspect) {
			work[i].Kind = forecast.Held
		}
	}

	if count := c.Patches.patches(); count != nil && len(count.Names) == count.Waiting {
		for _, name := range count.Names {
			since := cmp.Or(c.PatchesSince[name], c.Patches.At)
			work = append(work, forecast.Work{Name: name, Software: []model.Software{{Name: name}}, Since: since, Seen: since,
				CanWait: count.Urgent == 0 || slices.Contains(count.Mild, name)})
		}
	}

	if len(work) > 0 {
		c.Forecast = forecast.Judge(rd.cluster(in), work, rd.now.In(in.Now().Location()))
		c.Forecast.Mark(c.Items)
	}
}

// addUnrated decides about the unrated updates on the plain hosts that answer. Without such updates, it reads nothing.
func (rd *scheduledChangeReader) addUnrated(in config.Cluster, c *Cluster) {
	reading := c.Answering().OS
	if !c.IsHosts() || reading == nil || reading.Data.OS == nil {
		return
	}

	var nodes []model.OSNode
	for _, n := range reading.Data.OS.Nodes {
		n.Fixes.Unrated = slices.DeleteFunc(slices.Clone(n.Fixes.Unrated), func(u machine.Unrated) bool {
			return rd.isSuspect(model.Software{Name: u.Package, Version: u.Version})
		})
		if len(n.Fixes.Unrated) > 0 {
			nodes = append(nodes, n)
		}
	}

	if len(nodes) > 0 {
		c.stored.Unrated = forecast.JudgeUnrated(rd.cluster(in), nodes, rd.now.In(in.Now().Location()))
	}
}

// isSuspect reports whether every patch holds a version back, because a host has failed with it.
func (rd *scheduledChangeReader) isSuspect(one model.Software) bool {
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
