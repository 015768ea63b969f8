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

// CheckResults returns what a `status` command that just ran found on the hosts, such as the state of their checks and disks.
// These results aren't stored, so ok is false for the data of a stored run or of another command.
func (d Data) CheckResults() (results CheckResults, ok bool) {
	if d.Roles == nil || d.Roles.CheckResults == nil {
		return CheckResults{}, false
	}
	return *d.Roles.CheckResults, true
}
