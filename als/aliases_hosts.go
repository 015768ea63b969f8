package als

import "alsbot/als/internal/kernel"

// These types describe the kinds of cluster, and what the config says about rolls and the operating system.
type (
	// ClusterKind says what a cluster consists of.
	ClusterKind = kernel.ClusterKind
	// Kinds says which kinds of cluster have an operation.
	Kinds = kernel.Kinds
	// Roll has the config's tasks around the work on each node of a roll.
	Roll = kernel.Roll
	// OS has the config's limits on changes to the operating system.
	OS = kernel.OS
)

// The kinds of cluster, and the values of Operation.Kinds.
const (
	ALSCluster   = kernel.ALSCluster
	HostsCluster = kernel.HostsCluster
	OnALS        = kernel.OnALS
	OnHosts      = kernel.OnHosts
	OnBoth       = kernel.OnBoth
)
