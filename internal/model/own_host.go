package model

import "slices"

// SelfReboot says on which nodes of a cluster os.reboot_self applies. It matters only for the node that alsbot runs on.
type SelfReboot struct {
	IsSet bool
	// Except contains the nodes, as steps name them, that also belong to a cluster without os.reboot_self.
	Except []string
}

// HoldsOn reports whether os.reboot_self is set in every cluster that lists a node.
func (s SelfReboot) HoldsOn(node string) bool { return s.IsSet && !slices.Contains(s.Except, node) }
