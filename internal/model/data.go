package model

import (
	"encoding/json"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
)

// Data holds the values of a verdict that monitoring and the check of maintenance mode use. A field is set only if the run could
// read it.
type Data struct {
	Roles       *RoleCount  `json:"role_count,omitempty"`
	Patches     *PatchCount `json:"patch_count,omitempty"`
	OS          *OSReading  `json:"os,omitempty"`
	CVE         *CVEReading `json:"cve,omitempty"`
	Maintenance string      `json:"maintenance,omitempty"` // "on" or "off"
	Version     string      `json:"version,omitempty"`     // kato's version
	Files       string      `json:"files,omitempty"`       // the number of files in an archive
	// OpenItems contains what the machines still need, the most urgent first. `status` and `nodes` set it.
	OpenItems []machine.ShownItem `json:"open_items,omitempty"`
	// Images is set by the operations on Compose stacks.
	Images *ImageResult `json:"images,omitempty"`
	// Search is the answer to `backups find`.
	Search *FileSearch `json:"search,omitempty"`
	// Night contains the facts of a daily report.
	Night  json.RawMessage `json:"night,omitempty"`
	Unseen string          `json:"unseen,omitempty"` // why the last verified backup couldn't be seen
	// PatchInventory and PackageInventory are large, so they have one record for each cluster and aren't stored with a run.
	PatchInventory   *Inventory `json:"-"`
	PackageInventory *Inventory `json:"-"`
}

// RoleCount is how many roles do not run.
type RoleCount struct {
	Down int    `json:"down"`
	Text string `json:"text"` // one sentence that names the roles
	// Brief says, as a clause without addresses, which of ALS's roles are down; "" if none is.
	Brief string `json:"brief,omitempty"`
	// Outage says, as a clause, what the owners of apps notice of those roles; "" if nothing.
	Outage string `json:"outage,omitempty"`
	// WhyUncertain says, as a clause, why the count may not show the cluster's real state; "" if there is no such reason.
	WhyUncertain string `json:"doubt,omitempty"`
	// Healthy contains the plain hosts that answer and pass their checks, whatever their records say. It isn't stored.
	// It is a pointer so that two counts can be compared with ==.
	Healthy *[]string `json:"-"`
	// Services contains the services of the plain hosts whose systemd answered. It isn't stored.
	Services *map[string]baseline.Services `json:"-"`
	// At is when alsbot began to read the roles. It is zero in records of earlier versions.
	At time.Time `json:"at,omitzero"`
	// Running contains the roles that run, if others don't. It isn't stored, and is a pointer for the same reason as Healthy.
	Running *RolePairs `json:"-"`
	// NotRunning contains the roles that are down on some node. It isn't stored.
	NotRunning *[]string `json:"-"`
	// CheckResults is set only in the count of a `status` that just ran. It isn't stored.
	CheckResults *CheckResults `json:"-"`
}

// PatchCount is how many patches are not installed.
type PatchCount struct {
	Waiting int `json:"waiting"`
	Urgent  int `json:"urgent"` // of these, the patches that are not Mild
	// Severities counts the waiting patches of each severity. The severities that kato uses are keys even when no patch has them.
	Severities map[string]int `json:"severities"`
	Names      []string       `json:"names,omitempty"` // at most 100
	// Mild contains the patches of Names that can wait.
	Mild []string `json:"mild,omitempty"`
	// WhyUncertain says, as a clause, that kato's own count differs from its list; "" if it
	// doesn't.
	WhyUncertain string    `json:"doubt,omitempty"`
	At           time.Time `json:"at,omitzero"` // See RoleCount.At.
}

// UnknownSeverity is used if kato reports no severity for a patch, or one that is not a plain word. ALS 1.1 never reports any.
const UnknownSeverity = "unknown"

// Mild reports whether a patch of this severity can wait. All other patches are urgent, because an unknown severity may mean
// "required".
func Mild(severity string) bool { return severity == "recommended" || severity == "optional" }
