package backupstore

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"alsbot/internal/model/backups"
	"alsbot/store"
)

// Filter chooses records before they are decoded. Records outlast their files by months, so work that comes every hour would
// otherwise get slower from week to week.
type Filter func(key string, raw []byte) bool

// All chooses every record.
func All(string, []byte) bool { return true }

// WithCopies chooses the backups that have a copy. The first release stored its one copy as "fetched".
func WithCopies(_ string, raw []byte) bool {
	return bytes.Contains(raw, []byte(`copies":[`)) || bytes.Contains(raw, []byte(`fetched":"`))
}

// MadeBy chooses the backups of one operation.
func MadeBy(operation string) Filter { return withField("operation", operation) }

// Missing chooses the backups that weren't on their node when alsbot last looked, and those with a missing copy.
func Missing() Filter { return withField("seen", backups.Missing) }

// Timed chooses the backups for which the duration of a rehearsal is on record.
func Timed(_ string, raw []byte) bool { return bytes.Contains(raw, []byte(`"restore_took":`)) }

// withField chooses the records whose JSON contains a field with this name and this text as its value.
func withField(name, value string) Filter {
	quoted, _ := json.Marshal(value) // A string can always be encoded.
	field := fmt.Appendf(nil, "%q:%s", name, quoted)
	return func(_ string, raw []byte) bool { return bytes.Contains(raw, field) }
}

// Outside chooses the backups that are dated before from, or after to.
func Outside(from, to time.Time) Filter {
	first, last := from.UTC().Format(keyTime), to.UTC().Format(keyTime)
	return func(key string, _ []byte) bool {
		_, at, _ := strings.Cut(key, "/")
		return at < first || at > last
	}
}

// Scan calls fn with each record in a range that a filter chooses, until fn returns false. It decodes only those records.
func Scan(tx store.Tx, r store.Range, chooses Filter, fn func(key string, b backups.Archive) bool) error {
	var decodeErr error
	if err := tx.Scan(Records.Name, r.Prefix, r.From, r.Reverse, func(key string, raw []byte) bool {
		if !chooses(key, raw) {
			return true
		}

		var b backups.Archive
		if err := b.UnmarshalJSON(raw); err != nil {
			decodeErr = fmt.Errorf("reading %s/%s from the store: %w", Records.Name, key, err)
			return false
		}
		return fn(key, b)
	}); err != nil {
		return err
	}

	return decodeErr
}

// NewestFirst returns the range of a cluster's records, from the newest to the oldest.
func NewestFirst(cluster string) store.Range {
	return store.Range{Prefix: cluster + "/", Reverse: true}
}
