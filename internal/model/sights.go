package model

import (
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
)

// The fields of RoleCount and OSNode are promised to other programs. So this file has functions for what only alsbot needs of them.

// Sights is what one `status` has seen of a cluster's machines, beside their open items.
type Sights struct {
	Found []machine.Sighting
	// Disks has the disks of each plain host that has listed them.
	Disks map[string][]baseline.Disk
	// Unread has the hosts whose services are unknown.
	Unread []string
}

// SetSights adds sights to a count. They aren't stored with it.
func SetSights(count *RoleCount, s Sights) { count.sights = &s }

// SightsOf returns the sights of a count, which may be nil. Only the count of a `status` that has just run has any.
func SightsOf(count *RoleCount) (s Sights, has bool) {
	if count == nil || count.sights == nil {
		return s, false
	}
	return *count.sights, true
}

// SetSupportEnd adds to a reading when the node's release gets its last updates. That isn't stored with the reading.
func SetSupportEnd(n *OSNode, at time.Time) { n.supportEnd = at }

// SupportEnd returns that time, or the zero time.
func SupportEnd(n OSNode) time.Time { return n.supportEnd }

// SetLacksLists says whether a node's updates are unknown because it couldn't refresh its package lists. That is never stored.
func SetLacksLists(n *OSNode, lacks bool) { n.lacksLists = lacks }

// LacksLists returns what SetLacksLists has said.
func LacksLists(n OSNode) bool { return n.lacksLists }
