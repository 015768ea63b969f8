package model

import (
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
)

// CheckResults is what one `status` has seen of a cluster's machines, beside their open items.
type CheckResults struct {
	Found []machine.CheckResult
	// Disks has the disks of each plain host that has listed them.
	Disks map[string][]baseline.Disk
	// Unread has the hosts whose services are unknown.
	Unread []string
}

// CheckResults returns what a `status` that has just run has seen. ok is false for all other data.
func (d Data) CheckResults() (s CheckResults, ok bool) {
	if d.Roles == nil || d.Roles.CheckResults == nil {
		return CheckResults{}, false
	}
	return *d.Roles.CheckResults, true
}
