package clusteridentity

import (
	"net"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
)

// OSOf returns the limits on changes to the operating system of a cluster's nodes. A machine has the limits of all its names.
func OSOf(cfg *config.Config, c config.Cluster) model.OS {
	limits := model.OS{Exclude: c.OS.Exclude, NeverReboot: c.OS.NeverReboot, NeverRestart: c.OS.NeverRestart,
		NoChangelogs: c.OS.Changelogs != nil && !*c.OS.Changelogs, RemoveOldKernels: c.OS.RemoveOldKernels}
	// A procedure that replaces `os undo` couldn't use the old packages, and no button may lead to it.
	if !slices.ContainsFunc(cfg.Procedures, func(p config.Procedure) bool { return strings.HasPrefix(p.Name+" ", failedhost.UndoName+" ") }) {
		limits.UndoWithin = c.OS.UndoWithin
		limits.UndoesFailures = c.OS.UndoesFailures() && c.IsHosts() && c.OS.UndoWithin > 0
	}

	machines := cfg.Machines()
	for _, own := range machines.Of(c.Name) {
		for _, name := range machines.Names(own.ID) {
			if name.Cluster == c.Name {
				continue
			}

			other, _ := cfg.Cluster(name.Cluster)
			limits.UndoesFailures = limits.UndoesFailures && other.OS.UndoesFailures()
			if !c.IsHosts() && !other.IsHosts() { // Two names for one core have all their nodes in common.
				limits.Exclude = union(limits.Exclude, other.OS.Exclude...)
				limits.NeverReboot = union(limits.NeverReboot, other.OS.NeverReboot...)
				limits.RemoveOldKernels = limits.RemoveOldKernels && other.OS.RemoveOldKernels
				continue
			}

			if neverReboots(other, name.Node) {
				limits.NeverReboot = union(limits.NeverReboot, own.Node)
			}
			if c.OS.RemoveOldKernels && !other.OS.RemoveOldKernels {
				limits.KeepKernelsOn = union(limits.KeepKernelsOn, own.Node)
			}

			limits.ExcludeOn = withPatterns(limits.ExcludeOn, own.Node, other.OS.Exclude)
			limits.NeverRestartOn = withPatterns(limits.NeverRestartOn, own.Node, other.OS.NeverRestart)
			if !other.IsHosts() { // The host is the core of an ALS cluster, and kato owns its processes.
				limits.NeverRestartOn = withPatterns(limits.NeverRestartOn, own.Node, []string{"*"})
			}
		}
	}

	return limits
}

// withPatterns adds patterns to those of a node. The map stays nil while it is empty.
func withPatterns(byNode map[string][]string, node string, patterns []string) map[string][]string {
	if len(patterns) == 0 {
		return byNode
	}
	if byNode == nil {
		byNode = map[string][]string{}
	}
	byNode[node] = union(byNode[node], patterns...)
	return byNode
}

// neverReboots reports whether a cluster's own os.never_reboot lists one of its plain hosts, or its core. An ALS cluster lists IP
// addresses. One of them is the core's if alsbot would connect to the core's address for it.
func neverReboots(c config.Cluster, node string) bool {
	if c.IsHosts() {
		return slices.Contains(c.OS.NeverReboot, node)
	}
	core := machine.Endpoint(c.Core)
	coreHost, _, _ := net.SplitHostPort(core) // The config has checked the address.
	return slices.ContainsFunc(c.OS.NeverReboot, func(ip string) bool {
		return ip == coreHost || machine.Endpoint(c.Addresses[ip]) == core
	})
}

// union returns a list with the words that it lacks at its end. It doesn't change the list.
func union(list []string, more ...string) []string {
	for _, word := range more {
		if !slices.Contains(list, word) {
			list = append(slices.Clip(list), word)
		}
	}
	return list
}
