package model

import "slices"

// SelfReboot says on which nodes of a cluster os.reboot_self holds. It matters only for the node that alsbot runs on.
type SelfReboot struct {
	IsSet bool
	// Except has the nodes, as steps name them, that a cluster without the key lists too.
	Except []string
}

// HoldsOn reports whether the key is set under all names of a node.
func (s SelfReboot) HoldsOn(node string) bool { return s.IsSet && !slices.Contains(s.Except, node) }
