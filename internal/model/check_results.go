package model

import (
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
)

// CheckResults is what one `status` found on a cluster's machines, besides their open items.
type CheckResults struct {
	Found []machine.CheckResult
	// Disks contains the disks of each plain host that listed its disks.
	Disks map[string][]baseline.Disk
	// Unread contains the hosts whose services are unknown.
	Unread []string
}

// CheckResults returns the check results of a `status` that just ran. They aren't stored, so ok is false for all other data.
func (d Data) CheckResults() (results CheckResults, ok bool) {
	if d.Roles == nil || d.Roles.CheckResults == nil {
		return CheckResults{}, false
	}
	return *d.Roles.CheckResults, true
}
