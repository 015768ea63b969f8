package machine

import "time"

// CheckResultKind is a kind of thing that a check can find wrong on a machine, and that is no open item.
type CheckResultKind string

// The kinds of check result.
const (
	Silent      CheckResultKind = "silent"    // A plain host doesn't answer.
	Rebooting   CheckResultKind = "rebooting" // A plain host doesn't answer, because a run ordered its reboot.
	FailedCheck CheckResultKind = "check"     // A plain host fails a check of roll.healthy.
	RoleDown    CheckResultKind = "role"      // A role of ALS doesn't run.
	Unreadable  CheckResultKind = "unread"    // The cluster answers, and its roles can't be read.
	Missing     CheckResultKind = "missing"   // A service that listened on a port didn't start after a reboot that alsbot didn't order.
	FailedUnit  CheckResultKind = "unit"      // A unit failed that alsbot never saw running.
	FullDisk    CheckResultKind = "disk"
)

// CheckResult is one thing that a check found wrong.
type CheckResult struct {
	What CheckResultKind `json:"what"`
	Host string          `json:"host,omitempty"`
	// Name is the name of the check, the role, the unit or the mount point.
	Name string `json:"name,omitempty"`
	// Cause is what the host or the check answered, or the state of the role.
	Cause string `json:"cause,omitempty"`
	// Service is the failed service that a failed check asks for, if any.
	Service string `json:"service,omitempty"`
	// Percent says how full a disk is. LacksSpace is true if the next backup won't fit there.
	Percent    int  `json:"percent,omitempty"`
	LacksSpace bool `json:"lacks_room,omitempty"`
	// HasBackups is true for the disk to which the host's backups are written.
	HasBackups bool `json:"has_backups,omitempty"`
	// Since is the time of the first of the consecutive checks with this result. Again is true from the second check on.
	Since time.Time `json:"since,omitzero"`
	Again bool      `json:"again,omitempty"`
}

// IsOutage reports whether a host or a role doesn't work.
func (r CheckResult) IsOutage() bool {
	return r.What == Silent || r.What == FailedCheck || r.What == RoleDown
}
