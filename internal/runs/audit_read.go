package runs

import (
	"slices"
	"time"

	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// BegunSince returns the IDs of the runs that started after a time, the last one first.
func BegunSince(tx store.Tx, since time.Time) (ids []string, err error) {
	return enteredSince(tx, since, Running)
}

// FailedSince returns the IDs of the runs that ended as failed or unconfirmed after a time, the last one first.
func FailedSince(tx store.Tx, since time.Time) (ids []string, err error) {
	return enteredSince(tx, since, Failed, Unconfirmed)
}

// enteredSince returns the IDs of the runs that entered one of the states after a time, however long ago they were requested.
// It reads the audit log backward, so the last run comes first.
func enteredSince(tx store.Tx, since time.Time, states ...State) (ids []string, err error) {
	const newestFirst = true
	err = tx.Scan(auditlog.Bucket.Name, "", "", newestFirst, func(_ string, raw []byte) bool {
		at, _ := time.Parse(time.RFC3339Nano, auditlog.Field(raw, "at"))
		if !at.After(since) {
			return false
		}

		if slices.Contains(states, State(auditlog.Field(raw, "action"))) {
			ids = append(ids, auditlog.Field(raw, "run"))
		}
		return true
	})
	return ids, err
}
