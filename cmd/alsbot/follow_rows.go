package main

import (
	"io"
	"time"

	"alsbot/internal/present/groupresult"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// earlyRows prints the rows of a read on a group while some of its clusters keep the person waiting.
type earlyRows struct {
	first   time.Time       // first is when the first answer was seen.
	printed map[string]bool // printed contains the clusters whose answers were printed. It is nil before the first table.
}

// show prints the early answers of a query on a group of clusters, such as `status @all`, so that a slow cluster doesn't hide them.
// A moment after the first answer, it prints the whole table. After that it prints the row of each new answer.
func (e *earlyRows) show(out io.Writer, r runs.Run, now time.Time) {
	if !groupresult.Covers(r) || groupresult.Answered(r) == 0 {
		return
	}
	if e.first.IsZero() {
		e.first = now
	}

	if now.Sub(e.first) < groupresult.ShowAfter {
		return
	}

	isFirstTable := e.printed == nil
	if isFirstTable {
		e.printed = map[string]bool{}
	}

	var rows []groupresult.Row
	for _, row := range groupresult.Rows(r) {
		isNewAnswer := row.State != groupresult.Pending && !e.printed[row.Cluster]
		if isFirstTable || isNewAnswer {
			rows = append(rows, row)
		}
	}
	for _, row := range rows {
		e.printed[row.Cluster] = row.State != groupresult.Pending
	}

	cells := groupresult.Table(rows)
	if !isFirstTable {
		cells = cells[1:] // The headings are already printed.
	}
	showRaw(out, prose.Table(cells))
}
