package daily

import (
	"cmp"
	"fmt"
	"slices"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/machine"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file writes the line about a cluster's patches or updates in the daily report's message.

func (d Day) patchesLabel() string {
	if d.IsHosts() {
		return "Updates: "
	}
	return "Patches: "
}

// waiting returns the names of kato's patches that wait on ALS, or of the security updates that wait on plain hosts, and their number.
func (d Day) waiting() (names []string, count int) {
	switch {
	case d.IsHosts() && len(d.Updates().Insecure) == 0:
	case d.IsHosts():
		names = d.SourcePackages
		if len(names) == 0 { // A reading of an earlier alsbot has only the binary packages.
			names = d.Updates().Names
		}
		return names, max(len(names), 1)
	case d.Patches != nil:
		return d.Patches.Names, d.Patches.Waiting
	}

	return nil, 0
}

// patchesLine says what waits on a cluster, without what the headline says. It returns "" if nothing is left to say.
func (w *sectionWriter) patchesLine(c judgedDay, headline problem.Line) string {
	d := c.Day
	d.Cluster = d.Answering()
	names, count := d.waiting()
	above := w.patchesAbove
	w.patchesAbove = names
	if plan := d.Forecast.Plan(w.names); plan != "" && d.Forecast.IsOnPlan() && !c.updatesUnknown {
		w.patchesAbove = nil
		return printed.Printable(plan, 2*report.MaxHeadline)
	}

	if count == 0 {
		return w.nothingWaits(d, headline)
	}

	text := w.namePatches(names, count)
	if len(names) > 1 && len(names) == count && slices.Equal(names, above) {
		text = "as above"
	}

	switch {
	case d.IsHosts() && w.extras:
		text += ", " + onHosts(d.Updates().Insecure)
	case d.IsHosts(), !w.urgency:
	case d.Patches.Urgent > 0 && (!headline.IsAboutUpdates || headline.Late):
		text += fmt.Sprintf(" (%d urgent)", d.Patches.Urgent)
	}

	oldest := d.OldestFix()
	days := machine.Fix{Since: oldest.Since}.Days(w.now)
	if w.urgency && oldest.Name != "" && oldest.State == "" && days > 0 && !headline.Late {
		text += "; waited " + machine.DaysInWords(days)
	}
	if d.IsHosts() && d.WhyOSIsStale(w.now) != "" {
		text += "; there may be more"
	}

	return text
}

// namePatches names the first of some patches, and counts the others. Without any name, it only counts.
func (w *sectionWriter) namePatches(names []string, count int) string {
	if len(names) == 0 {
		return fmt.Sprintf("%d waiting", count)
	}
	return printed.Printable(prose.FirstNames(names, count, w.names, ", "), 2*report.MaxHeadline)
}

// nothingWaits returns the line of a cluster on which alsbot knows of nothing to install.
func (w *sectionWriter) nothingWaits(d Day, headline problem.Line) string {
	if !d.IsHosts() {
		if d.Patches == nil || d.Patches.WhyUncertain != "" {
			return "unknown"
		}
		return "none"
	}

	u := d.Updates()
	switch isUnknown := d.WhyOSIsStale(w.now) != ""; {
	case isUnknown && headline.IsAboutUpdates:
		return ""
	case d.OS == nil:
		return "not read yet"
	case isUnknown, len(u.Unsupported) > 0:
		return "unknown"
	case len(u.Held) > 0:
		return "none that alsbot may install"
	case u.Unread > 0, len(u.Unsorted) > 0:
		return prose.Count(u.Other, "update") + ", of unknown urgency"
	case u.Other > 0:
		return fmt.Sprintf("none for security, %d other", u.Other)
	}

	return "none"
}

// sharedPatches names what waits on any of several clusters.
func (w *sectionWriter) sharedPatches(clusters []judgedDay) string {
	var all []string
	most, unknown := 0, 0
	for _, c := range clusters {
		names, count := c.waiting()
		all = append(all, names...)
		most = max(most, count)
		if c.updatesUnknown {
			unknown++
		}
	}

	all = prose.Unique(all)
	var parts []string
	if most > 0 {
		parts = append(parts, w.namePatches(all, max(most, len(all))))
	}
	if unknown > 0 {
		parts = append(parts, "unknown on "+prose.Count(unknown, "cluster"))
	}

	return cmp.Or(joinClauses("; ", parts...), "none")
}
