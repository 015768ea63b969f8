package hostbackup

import (
	"strings"
	"time"

	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// This file tells a database that an application has set up anew from one that has its data.

// rowCount is what the scripts' function count_rows has printed.
type rowCount struct {
	isKnown bool
	rows    int64
	// created is zero if the server doesn't tell.
	created time.Time
}

func readRowCount(value string) rowCount {
	rows, seconds, isKnown := strings.Cut(value, " ")
	return rowCount{isKnown: isKnown, rows: prose.ParseBytes(rows), created: timeOf(seconds)}
}

// forRecord returns the count as a backup's record has it.
func (c rowCount) forRecord() *int64 {
	if !c.isKnown {
		return nil
	}
	return &c.rows
}

// leastRows returns the rows of a backup. If they weren't counted, it takes for granted that there was one.
func leastRows(a backups.Archive) int64 {
	if a.Rows == nil {
		return 1
	}
	return *a.Rows
}

// timeOf reads a time that a script has printed in seconds. Its 0 stands for an unknown time.
func timeOf(seconds string) time.Time {
	if n := prose.ParseBytes(seconds); n > 0 {
		return time.Unix(n, 0)
	}
	return time.Time{}
}

// lacksMostOf reports whether the database has less than half of the rows of a backup, and may have been created after that backup.
func (c rowCount) lacksMostOf(rows int64, taken time.Time) bool {
	return c.isKnown && 2*c.rows < rows && isAfter(c.created, taken)
}

// isAfter reports whether something was created in the second of a backup or later. An unknown time may be any.
func isAfter(created, taken time.Time) bool {
	return created.IsZero() || !created.Before(taken.Truncate(time.Second))
}
