package changes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/text/calendar"
	"alsbot/internal/text/prose"
)

// This file contains the texts of a report, which all formats share.

const notRecorded = "not recorded"

// Location returns the zone in which the report's period was read.
func (h Header) Location() *time.Location {
	zone, _ := time.LoadLocation(h.Zone) // The config loaded the zone before.
	return cmp.Or(zone, time.UTC)
}

// Lines returns the sentences above a report of changes: its period, its counts, and how far the audit log can be trusted.
// The warning about a broken hash chain, if any, comes first.
func (h Header) Lines() (lines []string) {
	if !h.Verified {
		lines = append(lines, "⛔ AUDIT LOG NOT VERIFIED: "+h.Problem+".",
			"Do not rely on this list: changes may be missing or altered. Run `alsbot audit verify` on the alsbot host.")
	}

	lines = append(lines, h.title()+": "+h.tally()+".")
	if h.Verified {
		lines = append(lines, "The audit log's hash chain is verified, up to entry "+fmt.Sprint(h.Head.Seq)+".")
	}

	// A gap is a period whose audit entries were lost, because the store was replaced. From is zero if the new store was empty.
	for _, gap := range h.Gaps {
		if gap.From.IsZero() {
			lines = append(lines, "⚠️ The store was lost. Changes before "+h.formatMinute(gap.To)+" are missing.")
		} else {
			from, to := h.formatMinute(gap.From), h.formatMinute(gap.To)
			lines = append(lines, "⚠️ The store was restored. Changes from "+from+" to "+to+" may be missing.")
		}
	}

	if h.Since.Before(h.Begins) {
		lines = append(lines, "The audit log begins "+h.formatMinute(h.Begins)+".")
	}
	return append(lines, h.notes()...)
}

// notes returns a sentence for each special kind of change that the report counted, such as changes with broken glass.
func (h Header) notes() (lines []string) {
	addIfAny := func(count int, noun, format string) {
		if count > 0 {
			lines = append(lines, fmt.Sprintf(format, prose.Count(count, noun)))
		}
	}

	addIfAny(h.BrokenGlass, "change", "⚠️ %s started with --break-glass, without approval.")
	addIfAny(h.Routine, "routine backup run", "Not listed: %s that succeeded. To list them, add --all.")
	addIfAny(h.Incomplete, "change", "Something is not recorded of %s.")
	addIfAny(h.FromRecords, "older change", "The patches or packages of %s come from the records of runs, which `alsbot audit verify` checks.")
	return lines
}

// title names the clusters and the period.
func (h Header) title() string {
	clusters := "all clusters"
	if h.Clusters != nil {
		clusters = "@" + strings.Join(h.Clusters, ", @")
	}
	if h.ByHost {
		return "Runs that installed packages on " + clusters + ", " + h.Period()
	}
	return "Changes on " + clusters + ", " + h.Period()
}

// Period describes the report's period and its zone, as in "from 2026-07-01 through 2026-09-30 (UTC)". A limit at midnight is named as
// a day. Until is exclusive, so an end at midnight names the day before.
func (h Header) Period() string {
	end := "until " + h.formatExactly(h.Until)
	if h.isStartOfDay(h.Until) {
		end = "through " + h.formatDay(h.Until.Add(-time.Second))
	}

	var start string
	switch {
	case h.Since.IsZero(): // The period begins with the audit log.
	case h.isStartOfDay(h.Since):
		start = "from " + h.formatDay(h.Since) + " "
	default:
		start = "from " + h.formatExactly(h.Since) + " "
	}

	return start + end + " (" + h.Zone + ")"
}

// isStartOfDay reports whether t is the first moment of a day in the report's zone.
func (h Header) isStartOfDay(t time.Time) bool {
	t = t.In(h.Location())
	return t.Equal(calendar.Begins(t.Year(), t.Month(), t.Day(), t.Location()))
}

func (h Header) formatDay(t time.Time) string { return t.In(h.Location()).Format(time.DateOnly) }
func (h Header) formatMinute(t time.Time) string {
	return t.In(h.Location()).Format("2006-01-02 15:04")
}

// formatExactly formats a time in the report's zone, with the seconds unless they are zero.
func (h Header) formatExactly(t time.Time) string {
	return strings.TrimSuffix(t.In(h.Location()).Format(time.DateTime), ":00")
}

// tally says how many changes had each result, the successes last, as in "1 failed, 3 succeeded".
func (h Header) tally() string {
	states := []runs.State{
		runs.Lost, runs.Failed, runs.Unconfirmed, runs.Cancelled, runs.Void, runs.Expired, runs.Rejected, runs.Running, runs.Succeeded,
	}

	var counts []string
	for _, state := range states {
		if n := h.Results[string(state)]; n > 0 {
			counts = append(counts, fmt.Sprint(n, " ", resultWords(state)))
		}
	}
	return cmp.Or(strings.Join(counts, ", "), "none")
}

// maxClustersCounted is how many clusters fit into a summary on a phone.
const maxClustersCounted = 8

// Summary returns the sentences above a report of changes as one text for a message. Unlike Lines, it shortens a long list of clusters,
// and adds the number of changes of the busiest clusters.
func (h Header) Summary() string {
	if more := len(h.Clusters) - maxClustersCounted; more > 0 {
		h.Clusters = slices.Clone(h.Clusters[:maxClustersCounted])
		h.Clusters[maxClustersCounted-1] += fmt.Sprintf(" and %d more", more)
	}

	lines := h.Lines()
	if len(h.ByCluster) > 1 {
		lines = append(lines, "By cluster: "+strings.Join(h.countsOfBusiest(), " · "))
	}
	return strings.Join(lines, "\n")
}

// countsOfBusiest returns the clusters with the most changes, each with its number, and then how many other clusters have changes.
func (h Header) countsOfBusiest() (counts []string) {
	busiestFirst := slices.SortedFunc(maps.Keys(h.ByCluster), func(a, b string) int {
		return cmp.Or(h.ByCluster[b]-h.ByCluster[a], cmp.Compare(a, b))
	})

	for _, name := range busiestFirst[:min(len(busiestFirst), maxClustersCounted)] {
		counts = append(counts, fmt.Sprintf("@%s %d", name, h.ByCluster[name]))
	}
	if more := len(busiestFirst) - len(counts); more > 0 {
		counts = append(counts, fmt.Sprintf("and %d more", more))
	}
	return counts
}

// FileName returns a name for the report's CSV file.
func (h Header) FileName() string {
	name := "changes"
	if h.ByHost {
		name += "-by-host"
	}
	if len(h.Clusters) == 1 {
		name += "-" + h.Clusters[0]
	}
	if !h.Since.IsZero() {
		name += "-" + h.formatDay(h.Since)
	}

	return name + "-to-" + h.formatDay(h.Until.Add(-time.Second)) + ".csv"
}

// describePerson names somebody without the @ of Slack, which begins a formula in a spreadsheet. It includes the Slack ID, which stays
// the same when people change their names.
func describePerson(p runs.Principal) string {
	switch {
	case p.Source != runs.FromSlack:
		return p.Name()
	case p.Handle == "":
		return p.ID
	}
	return p.Handle + " (" + p.ID + ")"
}

// describeApprovers names the approvers of a change, or returns "none".
func describeApprovers(approvers []runs.Principal) string {
	var names []string
	for _, p := range approvers {
		names = append(names, describePerson(p))
	}
	return cmp.Or(strings.Join(names, ", "), "none")
}

// softwareWords lists the patches or packages of a change. Only a success shows that the plan was carried out, so the list of any other
// run is marked as planned.
func (r Row) softwareWords() string {
	text := strings.Join(r.Software, ", ")
	if text != "" && r.Result != runs.Succeeded {
		text = "planned: " + text
	}
	if len(r.Unplanned) > 0 {
		text = strings.TrimPrefix(text+"; installed without a plan: "+strings.Join(r.Unplanned, ", "), "; ")
	}
	return text
}

// Cells contains the fields of a Row that have to be put into words for a table.
type Cells struct{ Cluster, Command, Software, Requester, Approvers, Reason, BrokenGlass, Result string }

// Cells returns the row in words. A field that wasn't recorded says so.
func (r Row) Cells() Cells {
	ifRecorded := func(field, text string) string {
		if slices.Contains(r.NotRecorded, field) {
			return notRecorded
		}
		return text
	}

	brokenGlass := "no"
	if r.BrokeGlass {
		brokenGlass = "yes"
	}

	return Cells{
		Cluster:     ifRecorded("cluster", r.Cluster),
		Command:     ifRecorded("command", r.Command),
		Software:    ifRecorded("software", r.softwareWords()),
		Requester:   ifRecorded("requester", describePerson(r.Requester)),
		Approvers:   describeApprovers(r.Approvers),
		Reason:      ifRecorded("reason", r.Reason),
		BrokenGlass: brokenGlass,
		Result:      resultWords(r.Result),
	}
}
