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

// Health is the check of whole lists. It names the worst problems, and those that are known.
func Health(lists ...problem.List) Finding {
	all := problem.Entries(lists...)
	count := map[problem.Level]int{}
	var clauses []string
	for _, e := range all {
		level := e.AsLevel()
		count[level]++

		isMutedCause := level == problem.Known && e.Follows == ""
		if level <= problem.Unknown || isMutedCause {
			clauses = append(clauses, e.Where()+": "+e.Sentence())
		}
	}

	f := Finding{Text: strings.TrimSpace(problem.Headline(all).Text + " " + problem.Some(clauses)),
		Data: fmt.Sprintf("urgent=%d;;0;0 needs_you=%d;0;;0 known=%d;;;0", count[problem.Urgent], count[problem.NeedsYou], count[problem.Known])}
	switch {
	case count[problem.Urgent] > 0:
		f.State = Critical
	case count[problem.NeedsYou] > 0:
		f.State = Warning
	case count[problem.Unknown] > 0:
		f.State = Unknown
	}

	if f.State != OK && all[0].Next != "" {
		f.Text += ". Next, type `" + all[0].Next + "`"
	}
	return f
}

// Own is the check of alsbot itself, and of its work on one cluster. notReady says why alsbot can't take commands, or is "".
func Own(cluster, own problem.List, notReady string) Finding {
	f := Finding{Text: "alsbot is ready", Data: fmt.Sprintf("lost=%d;0;;0", len(cluster.Facts.Lost))}
	if notReady != "" {
		f.State, f.Text = Critical, "alsbot isn't ready: "+notReady
	}
	return f.with(cluster.In(problem.OfQueue)).with(own)
}

// Backup is the check of a cluster's backups.
func Backup(c report.Cluster, h report.Health) Finding {
	list := h.List.In(problem.OfBackup)
	if !c.HasBackups() && len(list.All) == 0 {
		return Finding{State: Unknown, Text: "no procedure produces a backup of " + c.Name + ": add one or set backup.sources, or remove this check"}
	}
	return backupFigures(c, list.Facts.Now).with(list)
}

// Patches is the check of a cluster's patches or updates.
func Patches(c report.Cluster, h report.Health) Finding {
	f := patchFigures(c, h.List.Facts.Now).with(h.List.In(problem.OfPatches))
	return f.withStaleReading(h, h.Patches, report.PatchesFresh)
}

// Roles is the check of a cluster's roles or hosts.
func Roles(c report.Cluster, h report.Health) Finding {
	f := roleFigures(c, h).with(h.List.In(problem.OfContact, problem.OfRoles, problem.OfMaintenance).WithoutConsequences())
	if last := h.List.Facts.Roles; h.Unreachable() && (last == nil || last.Down == 0) { // Nobody knows whether that still holds.
		f.Data = ""
	}
	return f.withStaleReading(h, h.Roles, report.RolesFresh)
}

// with adds the problems of a list. Those that need a person decide the state, and come first.
func (f Finding) with(list problem.List) Finding {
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

// withStaleReading says that a part's reading doesn't count any more. A problem that it has found still does. fresh is how long it counts.
func (f Finding) withStaleReading(h report.Health, p report.Part, fresh time.Duration) Finding {
	isStatedByProblem := h.Unreachable() && p.Name == problem.OfRoles
	if p.Why == "" || isStatedByProblem {
		return f
	}

	now, why := h.List.Facts.Now, p.Why
	if p.IsUnknown() && now.Sub(p.At) > fresh {
		why += fmt.Sprintf(": check that a schedule runs %s at least every %s", p.Check, prose.Duration(fresh))
	}

	if f.State == OK && (p.IsUnknown() || h.Unreachable()) {
		return Finding{State: Unknown, Text: why}
	}
	f.Text = strings.TrimPrefix(f.Text+". But ", ". But ") + why
	if !p.At.IsZero() {
		f.Text += ". The data is " + prose.Age(now, p.At) + " old"
	}
	return f
}
