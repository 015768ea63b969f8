package main

import (
	"strings"
	"time"

	"alsbot/internal/present/changes"
)

// This file lays out `changes` for a terminal.

const minuteLayout = "2006-01-02 15:04"

// change returns the paragraph about one change: a line with its time, its command and its cluster, and a line for each fact.
func (s screen) change(row changes.Row, zone *time.Location) string {
	cells := row.Cells()
	hosts, cves := row.HostsAndCVEs(fewNames)
	const hasConcern = false // The audit log doesn't record that a successful run warned.

	var b strings.Builder
	b.WriteString(s.mark(markOf(row.Result, hasConcern)) + " ")
	b.WriteString(s.heading(row.Started.In(zone).Format(minuteLayout)+" "+cells.Command+" @"+cells.Cluster, len(rowIndent)))

	fact := func(name, value string) {
		const nameWidth = len("requester") + columnGap
		const indent = len(rowIndent) + nameWidth
		if value != "" {
			b.WriteString(rowIndent + padded(name, nameWidth) + s.indented(value, indent) + "\n")
		}
	}
	fact("result", cells.Result+", run "+row.Run)
	fact("requester", cells.Requester)
	fact("approvers", cells.Approvers)
	if row.BrokeGlass {
		fact("warning", "started with --break-glass, without approval")
	}
	fact("reason", cells.Reason)
	fact("software", cells.Software)
	fact("hosts", hosts)
	fact("CVEs", cves)
	return b.String()
}

// installedPackage returns the line about one package on one host. A heading comes first, unless previous is of the same host and run.
func (s screen) installedPackage(row, previous changes.HostRow, zone *time.Location) string {
	cells := row.Cells(fewNames)
	heading := ""
	if row.Run != previous.Run || row.Host != previous.Host {
		heading = "\n" + s.heading(row.Installed.In(zone).Format(minuteLayout)+" "+cells.Host+" @"+row.Cluster+", run "+row.Run, 0)
	}

	facts := []string{row.Package + " " + row.New}
	if cells.Old != "" {
		facts[0] = row.Package + " " + cells.Old + " → " + row.New
	}
	if cells.Days != "" {
		facts = append(facts, "days waited: "+cells.Days)
	}
	if cells.CVEs != "" {
		facts = append(facts, "CVEs: "+cells.CVEs)
	}
	return heading + rowIndent + s.indented(strings.Join(facts, " · "), 2*len(rowIndent)) + "\n"
}

// heading returns a bold line that begins in a column.
func (s screen) heading(text string, column int) string {
	return s.styled(bold, s.indented(text, column)) + "\n"
}

// indented wraps a text that begins in a column, so that its further lines begin there too.
func (s screen) indented(text string, column int) string {
	wrapped := wrap(s.oneLine(text), s.width()-column, 0)
	return strings.ReplaceAll(wrapped, "\n", "\n"+strings.Repeat(" ", column))
}
