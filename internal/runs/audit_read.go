package runs

import (
	"slices"
	"time"

	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// BegunSince returns the IDs of the runs that have begun since a time, the last one first.
func BegunSince(tx store.Tx, since time.Time) (ids []string, err error) {
	return enteredSince(tx, since, Running)
}

// FailedSince returns the IDs of the runs that have ended as failed or unconfirmed since a time, the last one first.
func FailedSince(tx store.Tx, since time.Time) (ids []string, err error) {
	return enteredSince(tx, since, Failed, Unconfirmed)
}

// enteredSince returns the IDs of the runs that have entered one of the states since a time, however long ago they were requested.
func enteredSince(tx store.Tx, since time.Time, states ...State) (ids []string, err error) {
	err = tx.Scan(auditlog.Bucket.Name, "", "", true, func(_ string, raw []byte) bool {
		at, _ := time.Parse(time.RFC3339Nano, auditlog.Field(raw, "at"))
		if at.After(since) && slices.Contains(states, State(auditlog.Field(raw, "action"))) {
			ids = append(ids, auditlog.Field(raw, "run"))
		}
		return at.After(since)
	})
	return ids, err
}
