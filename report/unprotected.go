package report

import (
	"slices"
	"time"

	"alsbot/internal/machine/coverage"
	"alsbot/internal/text/printed"
)

// This file words the data that has no backup. Only people get it: no part of the health has it, so monitoring keeps its values.

const unprotected = "unprotected"

// coverageConcerns returns the problem of data without a backup, while somebody has to decide about it.
func (c Cluster) coverageConcerns(now time.Time) (list concerns) {
	if c.Coverage.NeedsYou(now) {
		about := list.add(unprotected, "backups @"+c.Name, "no backup of %s", c.Coverage.Names())
		about.isLoss, about.isAlwaysShown = true, true
		about.byHand = "Add it to backup.sources, or to backup.ignore."
	}
	if i := slices.IndexFunc(c.Coverage.Doubts, func(d coverage.Doubt) bool { return d.NeedsYou(now) }); i >= 0 {
		d := c.Coverage.Doubts[i]
		about := list.add(unprotected, "backups @"+c.Name, "%s can't be searched for data without a backup: %s", d.Host, d.Why)
		about.doubt = true
		about.byHand = "Repair that, or add `\"" + d.Host + ":*\"` to backup.ignore."
	}
	return list
}

// coverageLine returns the daily report's line about what needs nobody: older finds, or a search that has failed today.
func (c Cluster) coverageLine(now time.Time) string {
	var unsearched []string
	for _, d := range c.Coverage.Doubts {
		if !d.IsUnreachable && !d.NeedsYou(now) {
			unsearched = append(unsearched, d.Host)
		}
	}
	switch {
	case c.Coverage.NeedsYou(now):
	case len(c.Coverage.Finds) > 0:
		return "Not backed up: " + printed.Printable(c.Coverage.Names(), maxHeadline)
	case len(unsearched) > 0:
		return "Not backed up: unknown " + onHosts(unsearched)
	}
	return ""
}
