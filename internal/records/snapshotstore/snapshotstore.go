// Package snapshotstore keeps how the snapshots of alsbot's own store have gone.
package snapshotstore

import (
	"time"

	"alsbot/store"
)

// Status is the one record about snapshots.
type Status struct {
	// Since is when alsbot began its first snapshot.
	Since time.Time `json:"since"`
	// Locations has an entry for each location that alsbot has tried.
	Locations map[string]Location `json:"locations"`
}

// Location is how the snapshots in one location have gone.
type Location struct {
	// Good is the time of the newest snapshot that was read back there. Size is its size, and Empty is true if it has no runs.
	Good  time.Time `json:"good,omitzero"`
	Size  int64     `json:"size,omitempty"`
	Empty bool      `json:"empty,omitempty"`
	// Encrypted is true if that snapshot is encrypted.
	Encrypted bool `json:"encrypted,omitempty"`
	// Point is where the filesystem of a directory was mounted then; "" if that was /.
	Point string `json:"point,omitempty"`
	// Failing is the time of the first attempt that has failed since, and Why the reason for the last one.
	Failing time.Time `json:"failing,omitzero"`
	Why     string    `json:"why,omitempty"`
}

var bucket = store.Bucket[Status]{Name: "snapshots"}

// Get returns the record. Its map is never nil.
func Get(tx store.Tx) (Status, error) {
	s, _, err := bucket.Get(tx, "status")
	if s.Locations == nil {
		s.Locations = map[string]Location{}
	}
	return s, err
}

// Put stores the record.
func Put(tx store.Tx, s Status) error { return bucket.Put(tx, "status", s) }
