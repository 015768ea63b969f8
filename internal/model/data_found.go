package model

import "time"

// FileSearch is what `backups find` found.
type FileSearch struct {
	Files []FoundFile `json:"files"`
	// HasMore is true if further files match.
	HasMore bool `json:"more,omitempty"`
	// Searched counts the backups that were searched, and NotSearched says why the others weren't.
	Searched    int              `json:"searched"`
	NotSearched []SkippedBackups `json:"not_searched,omitempty"`
}

// FoundFile is a file or a folder of one host, with its versions in the backups, the newest first.
type FoundFile struct {
	Node string `json:"node"`
	// Path may contain any byte, which a text in JSON can't.
	Path     []byte        `json:"path"`
	IsFolder bool          `json:"folder,omitempty"`
	IsGone   bool          `json:"gone,omitempty"` // The host no longer has the path.
	Versions []FileVersion `json:"versions"`
}

// FileVersion is a file with one size and one time of modification. A folder has one version, without either.
type FileVersion struct {
	Size     *int64    `json:"size,omitempty"` // Size is nil if the backup doesn't list it.
	Modified time.Time `json:"modified,omitzero"`
	// Backups contains the IDs of the backups that have the version, the newest first. First and Last are the times of the oldest and of
	// the newest one.
	Backups []string  `json:"backups"`
	First   time.Time `json:"first"`
	Last    time.Time `json:"last"`
	IsLive  bool      `json:"live,omitempty"` // The file on the host has the same size and time.
	Restore Typed     `json:"restore"`
	// RestoresMore is true if no command can name the file, so that Restore unpacks a folder above it.
	RestoresMore bool `json:"restores_more,omitempty"`
}

// SkippedBackups counts the backups of one host that a search left out for one reason. Node is "" if they are of several hosts.
type SkippedBackups struct {
	Node  string `json:"node,omitempty"`
	Count int    `json:"count"`
	Why   string `json:"why"`
}
