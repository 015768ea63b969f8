package als

import (
	"alsbot/als/internal/grammar"
	"alsbot/als/internal/kernel"
	"alsbot/als/internal/probe"
)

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

// Kinds of values that only commands for plain hosts take.
const (
	KindHost     = kernel.KindHost
	KindHostRole = kernel.KindHostRole
)

// CheckPassed is the state of a check that has passed, in the table of `status` on plain hosts.
const CheckPassed = kernel.CheckPassed

// NamedCluster returns the cluster that a command names, or "".
func NamedCluster(text string) string { return grammar.NamedCluster(text) }

// ParseForAnyKind is Parse for callers that don't know the kind of the command's cluster.
func ParseForAnyKind(text string, c Catalogue) (Request, error) {
	return grammar.ParseForAnyKind(text, c)
}

// Meant returns the operation of a catalogue that a name stands for, such as `os patch` for `patch install` on plain hosts.
func Meant(c Catalogue, name string) (Operation, bool) { return grammar.Meant(c, name) }

// ContactProbe returns the probe that shows whether alsbot can run commands on a plain host.
func ContactProbe(host string) Step { return probe.Contact(host) }
