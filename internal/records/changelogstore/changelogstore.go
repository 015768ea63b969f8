// Package changelogstore keeps the security fixes that the changelogs of packages list, so that each changelog is downloaded once
// for all clusters.
package changelogstore

import (
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/store"
)

// Bucket is the name of the bucket that changes when a changelog arrives, which may change the health of clusters.
const Bucket = "changelogs"

var changelogs = store.Bucket[changelog.Fixes]{Name: Bucket} // The key is that of the span.

// Get returns the fixes in a span of a package's versions. It returns the zero value if nobody tried to read that span's changelog.
func Get(tx store.Tx, span changelog.Span) (changelog.Fixes, error) {
	fixes, _, err := changelogs.Get(tx, span.Key())
	return fixes, err
}

// Put stores the fixes in a span of a package's versions.
func Put(tx store.Tx, span changelog.Span, fixes changelog.Fixes) error {
	return changelogs.Put(tx, span.Key(), fixes)
}

// keepFor is how long a changelog is kept. If its update is still waiting after that time, the changelog is read again.
const keepFor = 365 * 24 * time.Hour

// Forget removes the changelogs that were read more than keepFor before now.
func Forget(tx store.Tx, now time.Time) error {
	type dated struct { // Only this field of a record is decoded.
		Read time.Time `json:"read"`
	}

	var expiredKeys []string
	if err := store.Bucket[dated](changelogs).Scan(tx, store.Range{}, func(key string, record dated) bool {
		if now.Sub(record.Read) > keepFor {
			expiredKeys = append(expiredKeys, key)
		}
		return true
	}); err != nil {
		return err
	}

	for _, key := range expiredKeys {
		if err := changelogs.Delete(tx, key); err != nil {
			return err
		}
	}

	return nil
}
