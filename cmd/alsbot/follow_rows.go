package main

import (
	"io"
	"slices"
	"time"

	"alsbot/internal/present/groupresult"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// earlyRows prints the rows of a read on a group while some of its clusters keep the person waiting.
type earlyRows struct {
	first   time.Time       // when the first answer was seen
	printed map[string]bool // the clusters whose answers are printed; nil before the first table
}

// show prints the whole table once the first answers have waited for a moment. After that it prints each new answer.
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

	rows := groupresult.Rows(r)
	skip := 0
	if e.printed == nil {
		e.printed = map[string]bool{}
	} else {
		rows = slices.DeleteFunc(rows, func(row groupresult.Row) bool { return row.State == groupresult.Pending || e.printed[row.Cluster] })
		skip = 1 // The heads are already printed.
	}

	for _, row := range rows {
		e.printed[row.Cluster] = row.State != groupresult.Pending
	}

	showRaw(out, prose.Table(groupresult.Table(rows)[skip:]))
}
