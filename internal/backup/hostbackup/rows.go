package hostbackup

import (
	"strings"
	"time"

	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// This file distinguishes a database that an application set up anew from a database that still has its data.

// rowCount is what the scripts' function count_rows printed about a database.
type rowCount struct {
	isKnown bool
	rows    int64
	// created is when the database was created. It is zero if the server doesn't report that.
	created time.Time
}

// readRowCount parses "ROWS SECONDS", where SECONDS is the database's time of creation. Any other value is an unknown count.
func readRowCount(value string) rowCount {
	rows, seconds, isKnown := strings.Cut(value, " ")
	return rowCount{isKnown: isKnown, rows: prose.ParseBytes(rows), created: timeOf(seconds)}
}

// forRecord returns the count for a backup's record, where nil stands for an unknown count.
func (c rowCount) forRecord() *int64 {
	if !c.isKnown {
		return nil
	}
	return &c.rows
}

// leastRows returns how many rows a backup contains at least. If they weren't counted, it assumes one.
func leastRows(a backups.Archive) int64 {
	if a.Rows == nil {
		return 1
	}
	return *a.Rows
}

// timeOf parses a time that a script printed in Unix seconds. For 0, which stands for an unknown time, it returns the zero time.
func timeOf(seconds string) time.Time {
	if n := prose.ParseBytes(seconds); n > 0 {
		return time.Unix(n, 0)
	}
	return time.Time{}
}

// lacksMostOf reports whether the database has less than half of the rows of a backup, and may have been created after that backup.
func (c rowCount) lacksMostOf(rows int64, taken time.Time) bool {
	return c.isKnown && 2*c.rows < rows && mayBeCreatedAfter(c.created, taken)
}

// mayBeCreatedAfter reports whether something was created in the second in which a backup was taken, or later.
// It also reports true for a zero time of creation, which is unknown.
func mayBeCreatedAfter(created, taken time.Time) bool {
	return created.IsZero() || !created.Before(taken.Truncate(time.Second))
}
