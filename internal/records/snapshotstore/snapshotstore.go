// Package snapshotstore keeps the results of the snapshots of alsbot's own store.
package snapshotstore

import (
	"time"

	"alsbot/store"
)

// Status is the one record about snapshots.
type Status struct {
	// Since is when alsbot began its first snapshot.
	Since time.Time `json:"since"`
	// Locations contains an entry for each location that alsbot tried.
	Locations map[string]Location `json:"locations"`
}

// Location contains the results of the snapshots in one location.
type Location struct {
	// Good is the time of the newest snapshot that was read back there. Size is its size, and Empty is true if it has no runs.
	Good  time.Time `json:"good,omitzero"`
	Size  int64     `json:"size,omitempty"`
	Empty bool      `json:"empty,omitempty"`
	// Encrypted is true if that snapshot is encrypted.
	Encrypted bool `json:"encrypted,omitempty"`
	// Point is where the filesystem of a directory was mounted at that time, or "" if it was mounted at /.
	Point string `json:"point,omitempty"`
	// Failing is the time of the first attempt that failed after Good, and Why is the reason why the last attempt failed.
	Failing time.Time `json:"failing,omitzero"`
	Why     string    `json:"why,omitempty"`
}

var bucket = store.Bucket[Status]{Name: "snapshots"}

// Get returns the status of the snapshots. Its map Locations is never nil.
func Get(tx store.Tx) (Status, error) {
	status, _, err := bucket.Get(tx, "status")
	if status.Locations == nil {
		status.Locations = map[string]Location{}
	}
	return status, err
}

// Put stores the status of the snapshots.
func Put(tx store.Tx, status Status) error { return bucket.Put(tx, "status", status) }
