package model

import (
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
)

// Sights is what one `status` has seen of a cluster's machines, beside their open items.
type Sights struct {
	Found []machine.Sighting
	// Disks has the disks of each plain host that has listed them.
	Disks map[string][]baseline.Disk
	// Unread has the hosts whose services are unknown.
	Unread []string
}

// Sights returns what a `status` that has just run has seen. ok is false for all other data.
func (d Data) Sights() (s Sights, ok bool) {
	if d.Roles == nil || d.Roles.Sights == nil {
		return Sights{}, false
	}
	return *d.Roles.Sights, true
}
