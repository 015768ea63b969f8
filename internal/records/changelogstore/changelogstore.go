// Package changelogstore keeps what the changelogs of packages name, so that each is downloaded once for all clusters.
package changelogstore

import (
	"errors"
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/store"
)

// Bucket changes when a changelog arrives, which may change the health of clusters.
const Bucket = "changelogs"

var changelogs = store.Bucket[changelog.Fixes]{Name: Bucket} // The key is that of the span.

// Get returns what a span names. It is the zero value if nobody has tried to read the span.
func Get(tx store.Tx, span changelog.Span) (changelog.Fixes, error) {
	fixes, _, err := changelogs.Get(tx, span.Key())
	return fixes, err
}

// Put stores what a span names.
func Put(tx store.Tx, span changelog.Span, fixes changelog.Fixes) error {
	return changelogs.Put(tx, span.Key(), fixes)
}

// keepFor is how long a changelog is kept. One whose update still waits after that is read again.
const keepFor = 365 * 24 * time.Hour

// Forget removes the changelogs that were read long before a time.
func Forget(tx store.Tx, now time.Time) error {
	type dated struct {
		Read time.Time `json:"read"`
	}
	var old []string
	err := store.Bucket[dated](changelogs).Scan(tx, store.Range{}, func(key string, one dated) bool {
		if now.Sub(one.Read) > keepFor {
			old = append(old, key)
		}
		return true
	})

	for _, key := range old {
		err = errors.Join(err, changelogs.Delete(tx, key))
	}

	return err
}
