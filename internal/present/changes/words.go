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

// This file has the words of a report, which all formats share.

const notRecorded = "not recorded"

// Location returns the zone in which the report's period was read.
func (h Header) Location() *time.Location {
	zone, _ := time.LoadLocation(h.Zone) // The config has loaded it before.
	return cmp.Or(zone, time.UTC)
}

// Lines returns the header in sentences. A broken chain comes first.
func (h Header) Lines() (lines []string) {
	if !h.Verified {
		lines = append(lines, "⛔ AUDIT LOG NOT VERIFIED: "+h.Problem+".",
			"Do not rely on this list: changes may be missing or altered. Run `alsbot audit verify` on the alsbot host.")
	}

	lines = append(lines, h.title()+": "+h.tally()+".")
	if h.Verified {
		lines = append(lines, "The audit log's hash chain is verified, up to entry "+fmt.Sprint(h.Head.Seq)+".")
	}

	for _, gap := range h.Gaps {
		if gap.From.IsZero() {
			lines = append(lines, "⚠️ The store was lost. Changes before "+h.moment(gap.To)+" are missing.")
		} else {
			lines = append(lines, "⚠️ The store was restored. Changes from "+h.moment(gap.From)+" to "+h.moment(gap.To)+" may be missing.")
		}
	}

	if h.Since.Before(h.Begins) {
		lines = append(lines, "The audit log begins "+h.moment(h.Begins)+".")
	}
	return append(lines, h.notes()...)
}

// notes returns a sentence for each kind of change that needs one.
func (h Header) notes() (lines []string) {
	for _, note := range []struct {
		n          int
		noun, says string
	}{
		{h.BrokenGlass, "change", "⚠️ %s started with --break-glass, without approval."},
		{h.Routine, "routine backup run", "Not listed: %s that succeeded. To list them, add --all."},
		{h.Incomplete, "change", "Something is not recorded of %s."},
		{h.FromRecords, "older change", "The patches or packages of %s come from the records of runs, which `alsbot audit verify` checks."},
	} {
		if note.n > 0 {
			lines = append(lines, fmt.Sprintf(note.says, prose.Count(note.n, note.noun)))
		}
	}

	return lines
}

// title names the clusters and the period.
func (h Header) title() string {
	where := "all clusters"
	if h.Clusters != nil {
		where = "@" + strings.Join(h.Clusters, ", @")
	}
	if h.ByHost {
		return "Runs that installed packages on " + where + ", " + h.Period()
	}
	return "Changes on " + where + ", " + h.Period()
}

// Period says the period. Whole days are named as days, and the last one is included.
func (h Header) Period() string {
	end := "until " + h.exactly(h.Until)
	if h.beginsDay(h.Until) {
		end = "through " + h.day(h.Until.Add(-time.Second))
	}

	switch {
	case h.Since.IsZero():
	case h.beginsDay(h.Since):
		end = "from " + h.day(h.Since) + " " + end
	default:
		end = "from " + h.exactly(h.Since) + " " + end
	}

	return end + " (" + h.Zone + ")"
}

func (h Header) beginsDay(t time.Time) bool {
	t = t.In(h.Location())
	return t.Equal(calendar.Begins(t.Year(), t.Month(), t.Day(), t.Location()))
}

func (h Header) day(t time.Time) string    { return t.In(h.Location()).Format(time.DateOnly) }
func (h Header) moment(t time.Time) string { return t.In(h.Location()).Format("2006-01-02 15:04") }

// exactly formats a time in the report's zone, with the seconds unless they are zero.
func (h Header) exactly(t time.Time) string {
	return strings.TrimSuffix(t.In(h.Location()).Format(time.DateTime), ":00")
}

// tally counts the changes by their results, the successes last.
func (h Header) tally() string {
	var counts []string
	for _, state := range []runs.State{runs.Lost, runs.Failed, runs.Unconfirmed, runs.Cancelled, runs.Void, runs.Expired, runs.Rejected,
		runs.Running, runs.Succeeded} {
		if n := h.Results[string(state)]; n > 0 {
			counts = append(counts, fmt.Sprint(n, " ", resultWords(state)))
		}
	}
	return cmp.Or(strings.Join(counts, ", "), "none")
}

// maxClustersCounted is how many clusters a summary has room for on a phone.
const maxClustersCounted = 8

// Summary is Lines for a message, with the number of changes of the busiest clusters.
func (h Header) Summary() string {
	if len(h.Clusters) > maxClustersCounted {
		h.Clusters = slices.Clone(h.Clusters)
		h.Clusters[maxClustersCounted-1] += fmt.Sprintf(" and %d more", len(h.Clusters)-maxClustersCounted)
		h.Clusters = h.Clusters[:maxClustersCounted]
	}

	lines := h.Lines()
	busiest := slices.SortedFunc(maps.Keys(h.ByCluster), func(a, b string) int {
		return cmp.Or(h.ByCluster[b]-h.ByCluster[a], cmp.Compare(a, b))
	})
	var counts []string
	for _, name := range busiest[:min(len(busiest), maxClustersCounted)] {
		counts = append(counts, fmt.Sprintf("@%s %d", name, h.ByCluster[name]))
	}

	if more := len(busiest) - len(counts); more > 0 {
		counts = append(counts, fmt.Sprintf("and %d more", more))
	}
	if len(busiest) > 1 {
		lines = append(lines, "By cluster: "+strings.Join(counts, " · "))
	}

	return strings.Join(lines, "\n")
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
		name += "-" + h.day(h.Since)
	}

	return name + "-to-" + h.day(h.Until.Add(-time.Second)) + ".csv"
}

// person names somebody without the @ of Slack, which begins a formula in a spreadsheet. The ID stays when people change their names.
func person(p runs.Principal) string {
	switch {
	case p.Source != runs.FromSlack:
		return p.Name()
	case p.Handle == "":
		return p.ID
	}
	return p.Handle + " (" + p.ID + ")"
}

// people names the approvers of a change.
func people(approvers []runs.Principal) string {
	var names []string
	for _, p := range approvers {
		names = append(names, person(p))
	}
	return cmp.Or(strings.Join(names, ", "), "none")
}

// softwareWords lists the patches or packages. Only a success shows that the plan came true, so the list of any other run says that
// it is a plan.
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

// Cells is a row in words.
type Cells struct{ Cluster, Command, Software, Requester, Approvers, Reason, BrokenGlass, Result string }

// Cells returns the row in words.
func (r Row) Cells() Cells {
	known := func(field, text string) string {
		if slices.Contains(r.NotRecorded, field) {
			return notRecorded
		}
		return text
	}

	c := Cells{
		Cluster: known("cluster", r.Cluster), Command: known("command", r.Command),
		Software: known("software", r.softwareWords()), Requester: known("requester", person(r.Requester)),
		Approvers: people(r.Approvers),
		Reason:    known("reason", r.Reason), BrokenGlass: "no", Result: resultWords(r.Result),
	}
	if r.BrokeGlass {
		c.BrokenGlass = "yes"
	}

	return c
}
