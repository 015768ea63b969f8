// Package copystore keeps what alsbot learned about a location of a cluster's copies: what vanishes there, and what can't be deleted.
package copystore

import (
	"strings"
	"time"

	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Location is the record of one location. It identifies each copy by the copy's Place.
type Location struct {
	// Removing contains the copies that retention decided to remove. It is stored first, so that no crash turns a removal into a loss.
	Removing []string `json:"removing,omitempty"`
	// Refused is the last day on which the location refused a removal.
	Refused time.Time `json:"refused,omitzero"`
	// Read is when the newest copy of each series was last read back.
	Read time.Time `json:"read,omitzero"`
	// Vanished contains the copies that vanished at least once, for as long as their backups list them.
	Vanished map[string]Loss `json:"vanished,omitempty"`
	// Episode describes the losses that have the present cause.
	Episode Episode `json:"episode,omitzero"`
}

// Loss is the last loss of a copy.
type Loss struct {
	// Made is when the lost file was written. Its replacement has a later time.
	Made time.Time `json:"made,omitzero"`
	// GivenUp is true if alsbot doesn't replace the copy by itself, because the location would delete it again.
	GivenUp bool `json:"given_up,omitempty"`
}

// Episode is a series of losses that seem to have one cause, such as a lifecycle rule.
type Episode struct {
	// Last is the time of the latest loss, and Age is how old the youngest copy of the first loss was.
	Last time.Time     `json:"last,omitzero"`
	Age  time.Duration `json:"age,omitempty"`
	// Repeats is true once a replacement vanished too.
	Repeats bool `json:"repeats,omitempty"`

	// Count counts the copies that vanished since Began, without a pause. Lost contains the IDs of the backups without another copy.
	Began time.Time `json:"began,omitzero"`
	Count int       `json:"count,omitempty"`
	Lost  []string  `json:"lost,omitempty"`
}

// pause is the time without a loss after which the losses are over. It is longer than a weekly cleanup takes to come back.
const pause = 8 * 24 * time.Hour

// Lasts reports whether the episode is still going on, because a copy vanished less than a pause ago.
func (e Episode) Lasts(now time.Time) bool { return e.Count > 0 && now.Sub(e.Last).Abs() < pause }

var bucket = store.Bucket[Location]{Name: clusterkeys.CopyLocations}

// key returns the key of a location's record. A slash at the end of the location makes no difference.
func key(cluster, location string) string { return cluster + "/" + strings.TrimSuffix(location, "/") }

// Get returns the record of a location. Its map Vanished is never nil.
func Get(tx store.Tx, cluster, location string) (Location, error) {
	record, _, err := bucket.Get(tx, key(cluster, location))
	if record.Vanished == nil {
		record.Vanished = map[string]Loss{}
	}
	return record, err
}

// Put stores the record of a location.
func Put(tx store.Tx, cluster, location string, record Location) error {
	return bucket.Put(tx, key(cluster, location), record)
}
