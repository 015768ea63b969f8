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
	if !d.IsHosts() {
		if d.Patches == nil {
			return nil, 0
		}
		return d.Patches.Names, d.Patches.Waiting
	}

	// Insecure names the hosts that lack security updates.
	if len(d.Updates().Insecure) == 0 {
		return nil, 0
	}

	names = d.SourcePackages
	if len(names) == 0 { // A reading by an earlier version of alsbot contains only the binary packages.
		names = d.Updates().Names
	}
	return names, max(len(names), 1)
}

// patchesLine says which patches or updates wait on a cluster. If schedules or requests will install all in time, it says when instead.
// It doesn't repeat the section's headline, and returns "" if nothing is left to say.
// It remembers the names, so that the next section can say "as above".
func (w *sectionWriter) patchesLine(c judgedDay, headline problem.Line) string {
	d := c.Day
	// Leave out the muted hosts that don't answer.
	d.Cluster = d.Answering()
	names, count := d.waiting()
	namesAbove := w.patchesAbove
	w.patchesAbove = names

	plan := d.Forecast.Plan(w.names)
	isOnPlan := plan != "" && d.Forecast.IsOnPlan()
	if isOnPlan && !c.updatesUnknown {
		w.patchesAbove = nil
		return printed.Printable(plan, 2*report.MaxHeadline)
	}

	if count == 0 {
		return w.nothingWaits(d, headline)
	}

	text := w.namePatches(names, count)
	hasAllNames := len(names) > 1 && len(names) == count
	if hasAllNames && slices.Equal(names, namesAbove) {
		text = "as above"
	}
	return text + w.patchesSuffix(d, headline)
}

// patchesSuffix returns what follows the names of a cluster's waiting patches or updates, as far as the layout shows it:
// the affected hosts, the number of urgent patches, and the age of the oldest fix. It warns if the plain hosts' data is out of date.
func (w *sectionWriter) patchesSuffix(d Day, headline problem.Line) (text string) {
	if d.IsHosts() {
		if w.extras {
			text += ", " + onHosts(d.Updates().Insecure)
		}
	} else if w.urgency {
		headlineStatesUrgency := headline.IsAboutUpdates && !headline.Late
		if d.Patches.Urgent > 0 && !headlineStatesUrgency {
			text += fmt.Sprintf(" (%d urgent)", d.Patches.Urgent)
		}
	}

	oldest := d.OldestFix()
	days := machine.Fix{Since: oldest.Since}.Days(w.now)
	// An empty State means that the fix waits for its installation, and isn't held back or waiting for a restart.
	hasWaited := oldest.Name != "" && oldest.State == "" && days > 0
	showsAge := w.urgency && !headline.Late // A headline about a late fix already states the age.
	if hasWaited && showsAge {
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

// nothingWaits returns the text of the patches' line for a cluster on which alsbot knows of no patch or security update to install.
// It returns "" if the headline already says that the updates are unknown.
func (w *sectionWriter) nothingWaits(d Day, headline problem.Line) string {
	if !d.IsHosts() {
		if d.Patches == nil || d.Patches.WhyUncertain != "" {
			return "unknown"
		}
		return "none"
	}

	updates := d.Updates()
	isUnknown := d.WhyOSIsStale(w.now) != ""
	switch {
	case isUnknown && headline.IsAboutUpdates:
		return ""
	case d.OS == nil:
		return "not read yet"
	case isUnknown, len(updates.Unsupported) > 0:
		return "unknown"
	// A person or the config holds security updates back on these hosts.
	case len(updates.Held) > 0:
		return "none that alsbot may install"
	// Some changelogs weren't read, or some updates come from an archive without a security suite.
	case updates.Unread > 0, len(updates.Unsorted) > 0:
		return prose.Count(updates.Other, "update") + ", of unknown urgency"
	case updates.Other > 0:
		return fmt.Sprintf("none for security, %d other", updates.Other)
	}

	return "none"
}

// sharedPatches returns the text of the "Patches:" line in a section for several clusters. It names what waits on any of them.
func (w *sectionWriter) sharedPatches(clusters []judgedDay) string {
	var allNames []string
	highestCount, unknownClusters := 0, 0
	for _, c := range clusters {
		names, count := c.waiting()
		allNames = append(allNames, names...)
		highestCount = max(highestCount, count)
		if c.updatesUnknown {
			unknownClusters++
		}
	}

	allNames = prose.Unique(allNames)
	var parts []string
	if highestCount > 0 {
		parts = append(parts, w.namePatches(allNames, max(highestCount, len(allNames))))
	}
	if unknownClusters > 0 {
		parts = append(parts, "unknown on "+prose.Count(unknownClusters, "cluster"))
	}

	return cmp.Or(joinClauses("; ", parts...), "none")
}
