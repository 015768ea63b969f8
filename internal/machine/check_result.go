package machine

import "time"

// CheckResultKind is a kind of thing that a check can find wrong on a machine, and that is no open item.
type CheckResultKind string

// The kinds of sighting.
const (
	Silent      CheckResultKind = "silent"    // A plain host doesn't answer.
	Rebooting   CheckResultKind = "rebooting" // A plain host doesn't answer, because a run has told it to reboot.
	FailedCheck CheckResultKind = "check"     // A plain host fails a check of roll.healthy.
	RoleDown    CheckResultKind = "role"      // A role of ALS doesn't run.
	Unreadable  CheckResultKind = "unread"    // The cluster answers, and its roles can't be read.
	Missing     CheckResultKind = "missing"   // A service that had a port hasn't started after a reboot that wasn't alsbot's.
	FailedUnit  CheckResultKind = "unit"      // A unit has failed that alsbot has never seen running.
	FullDisk    CheckResultKind = "disk"
)

// CheckResult is one thing that a check has found wrong.
type CheckResult struct {
	What CheckResultKind `json:"what"`
	Host string          `json:"host,omitempty"`
	// Name is that of the check, the role, the unit or the mount point.
	Name string `json:"name,omitempty"`
	// Cause is what the host or the check has said, or the state of the role.
	Cause string `json:"cause,omitempty"`
	// Service is the failed service that a failed check asks for, if any.
	Service string `json:"service,omitempty"`
	// Percent says how full a disk is. LacksSpace is true if the next backup won't fit there.
	Percent    int  `json:"percent,omitempty"`
	LacksSpace bool `json:"lacks_room,omitempty"`
	// HasBackups is true for the disk to which the host's backups are written.
	HasBackups bool `json:"has_backups,omitempty"`
	// Since is the first of the checks in a row that have found it. Again is true from the second on.
	Since time.Time `json:"since,omitzero"`
	Again bool      `json:"again,omitempty"`
}

// IsOutage reports whether a host or a role doesn't work.
func (s CheckResult) IsOutage() bool {
	return s.What == Silent || s.What == FailedCheck || s.What == RoleDown
}
