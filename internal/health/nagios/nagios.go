// Package nagios makes the checks of `alsbot nagios`. Each is a view of the list of problems, with the figures of its part as
// performance data. So a check is quiet about what is on plan or muted, and its data still show every waiting fix.
package nagios

import (
	"fmt"
	"strings"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/text/prose"
)

// State is a status of the Nagios plugin guidelines, which is also the plugin's exit status.
type State int

// The states.
const (
	OK State = iota
	Warning
	Critical
	Unknown
)

// Finding is the result of a check.
type Finding struct {
	State State
	Text  string
	// Data is the performance data: label=value;warn;crit …
	Data string
}

// Line returns the one line that the plugin prints.
func (f Finding) Line(check string) string {
	word := []string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}[f.State]
	text := strings.Join(strings.Fields(strings.ReplaceAll(f.Text, "|", "/")), " ")

	line := strings.TrimSpace("ALSBOT "+strings.ToUpper(check)) + " " + word + " - " + text
	if f.Data != "" {
		line += " | " + f.Data
	}
	return line
}

// Health is the check of all problems in some lists. Its text names the worst problems, and those that are muted.
func Health(lists ...problem.List) Finding {
	entries := problem.Entries(lists...)
	count := map[problem.Level]int{}
	var clauses []string
	for _, entry := range entries {
		level := entry.AsLevel()
		count[level]++

		// Known means muted, and Follows names the problem that causes this one. The levels up to Unknown are the three worst.
		isMutedCause := level == problem.Known && entry.Follows == ""
		if level <= problem.Unknown || isMutedCause {
			clauses = append(clauses, entry.Where()+": "+entry.Sentence())
		}
	}

	f := Finding{
		Text: strings.TrimSpace(problem.Headline(entries).Text + " " + problem.Some(clauses)),
		Data: fmt.Sprintf("urgent=%d;;0;0 needs_you=%d;0;;0 known=%d;;;0", count[problem.Urgent], count[problem.NeedsYou],
			count[problem.Known]),
	}
	switch {
	case count[problem.Urgent] > 0:
		f.State = Critical
	case count[problem.NeedsYou] > 0:
		f.State = Warning
	case count[problem.Unknown] > 0:
		f.State = Unknown
	}

	if f.State != OK && entries[0].Next != "" {
		f.Text += ". Next, type `" + entries[0].Next + "`"
	}
	return f
}

// Own is the check of alsbot itself, and of its work on one cluster. cluster contains the problems of that cluster,
// and own those of alsbot. notReady says why alsbot can't take commands, or is "".
func Own(cluster, own problem.List, notReady string) Finding {
	f := Finding{Text: "alsbot is ready", Data: fmt.Sprintf("lost=%d;0;;0", len(cluster.Facts.Lost))}
	if notReady != "" {
		f.State, f.Text = Critical, "alsbot isn't ready: "+notReady
	}
	return f.withProblems(cluster.In(problem.OfQueue)).withProblems(own)
}

// Backup is the check of a cluster's backups.
func Backup(c report.Cluster, h report.Health) Finding {
	list := h.List.In(problem.OfBackup)
	if !c.HasBackups() && len(list.All) == 0 {
		text := "no procedure produces a backup of " + c.Name + ": add one or set backup.sources, or remove this check"
		return Finding{State: Unknown, Text: text}
	}
	return backupFigures(c, list.Facts.Now).withProblems(list)
}

// Patches is the check of a cluster's patches or updates.
func Patches(c report.Cluster, h report.Health) Finding {
	f := patchFigures(c, h.List.Facts.Now).withProblems(h.List.In(problem.OfPatches))
	return f.withStaleReading(h, h.Patches, report.PatchesFresh)
}

// Roles is the check of a cluster's roles or hosts.
func Roles(c report.Cluster, h report.Health) Finding {
	list := h.List.In(problem.OfContact, problem.OfRoles, problem.OfMaintenance).WithoutConsequences()
	f := roleFigures(c, h).withProblems(list)

	// Nobody knows whether the roles of an unreachable cluster still run, so the data must not claim that none is down.
	lastCount := h.List.Facts.Roles
	noneWasDown := lastCount == nil || lastCount.Down == 0
	if h.Unreachable() && noneWasDown {
		f.Data = ""
	}
	return f.withStaleReading(h, h.Roles, report.RolesFresh)
}

// withProblems adds the problems of a list to a finding. Those that need a person decide the state, and come before the finding's text.
// Muted problems follow that text.
func (f Finding) withProblems(list problem.List) Finding {
	needy := list.Needy()
	for _, p := range needy.All {
		f.State = max(f.State, Warning)
		if p.Level == problem.Urgent || p.Critical {
			f.State = Critical
		}
	}

	var clauses []string
	for _, line := range needy.Lines() {
		clauses = append(clauses, line.Text)
	}
	clauses = append(clauses, strings.TrimSuffix(f.Text, "."))
	for _, line := range list.At(problem.Known).Plain() {
		clauses = append(clauses, prose.Uncapitalized(line))
	}

	f.Text = strings.Trim(strings.Join(prose.Unique(clauses), "; "), "; ")
	return f
}

// withStaleReading adds to a Nagios result that its data is missing or out of date, if that is so. part says when and how that data,
// such as the list of patches, was last read. An OK finding can become Unknown, but a problem in the old data keeps its state.
// maxAge is how long the data counts as current.
func (f Finding) withStaleReading(h report.Health, part report.Part, maxAge time.Duration) Finding {
	isStatedByProblem := h.Unreachable() && part.Name == problem.OfRoles
	// An empty Why means that the data is current.
	if part.Why == "" || isStatedByProblem {
		return f
	}

	now, why := h.List.Facts.Now, part.Why
	if part.IsUnknown() && now.Sub(part.At) > maxAge {
		why += fmt.Sprintf(": check that a schedule runs %s at least every %s", part.Check, prose.Duration(maxAge))
	}

	isUnknown := part.IsUnknown() || h.Unreachable()
	if f.State == OK && isUnknown {
		return Finding{State: Unknown, Text: why}
	}

	f.Text = strings.TrimPrefix(f.Text+". But ", ". But ") + why // An empty text needs no "But".
	if !part.At.IsZero() {
		f.Text += ". The data is " + prose.Age(now, part.At) + " old"
	}
	return f
}
