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

// OSOf returns the config's limits on patching and rebooting a cluster's nodes, such as os.exclude and os.never_reboot.
// A machine that several clusters list gets the limits of all of them.
func OSOf(cfg *config.Config, c config.Cluster) model.OS {
	limits := model.OS{Exclude: c.OS.Exclude, NeverReboot: c.OS.NeverReboot, NeverRestart: c.OS.NeverRestart,
		NoChangelogs: c.OS.Changelogs != nil && !*c.OS.Changelogs, RemoveOldKernels: c.OS.RemoveOldKernels}

	// A procedure in the config can take the name of `os undo`. It couldn't use the old packages that are kept for an undo, and no button
	// may lead to it. So the settings for undoing then stay off.
	replacesUndo := func(p config.Procedure) bool { return strings.HasPrefix(p.Name+" ", failedhost.UndoName+" ") }
	if !slices.ContainsFunc(cfg.Procedures, replacesUndo) {
		limits.UndoWithin = c.OS.UndoWithin
		limits.UndoesFailures = c.OS.UndoesFailures() && c.IsHosts() && c.OS.UndoWithin > 0
	}

	machines := cfg.Machines()
	for _, listed := range machines.Of(c.Name) {
		for _, name := range machines.Names(listed.ID) {
			if name.Cluster != c.Name {
				other, _ := cfg.Cluster(name.Cluster)
				addSharedLimits(&limits, c, listed.Node, other, name.Node)
			}
		}
	}

	return limits
}

// addSharedLimits adds to the limits of cluster c what another cluster demands for a machine that both contain. The machine is called
// node in c, and otherNode in the other cluster.
func addSharedLimits(limits *model.OS, c config.Cluster, node string, other config.Cluster, otherNode string) {
	limits.UndoesFailures = limits.UndoesFailures && other.OS.UndoesFailures()
	if !c.IsHosts() && !other.IsHosts() { // Two names for one core have all their nodes in common.
		limits.Exclude = union(limits.Exclude, other.OS.Exclude...)
		limits.NeverReboot = union(limits.NeverReboot, other.OS.NeverReboot...)
		limits.RemoveOldKernels = limits.RemoveOldKernels && other.OS.RemoveOldKernels
		return
	}

	if neverReboots(other, otherNode) {
		limits.NeverReboot = union(limits.NeverReboot, node)
	}
	if c.OS.RemoveOldKernels && !other.OS.RemoveOldKernels {
		limits.KeepKernelsOn = union(limits.KeepKernelsOn, node)
	}

	limits.ExcludeOn = withPatterns(limits.ExcludeOn, node, other.OS.Exclude)
	limits.NeverRestartOn = withPatterns(limits.NeverRestartOn, node, other.OS.NeverRestart)
	if !other.IsHosts() { // The host is also the core node of an ALS cluster, whose tool kato manages its processes.
		limits.NeverRestartOn = withPatterns(limits.NeverRestartOn, node, []string{"*"})
	}
}

// SharedStackExclusions returns, by host of a cluster, the patterns of stacks.exclude in the other clusters that list the same machine.
func SharedStackExclusions(cfg *config.Config, cluster string) (byHost map[string][]string) {
	machines := cfg.Machines()
	for _, listed := range machines.Of(cluster) {
		for _, name := range machines.Names(listed.ID) {
			if other, _ := cfg.Cluster(name.Cluster); other.Name != cluster && other.IsHosts() {
				byHost = withPatterns(byHost, listed.Node, other.Stacks.Exclude)
			}
		}
	}
	return byHost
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

// neverReboots reports whether a cluster's own os.never_reboot lists the plain host node or, in an ALS cluster, the core. An ALS cluster
// lists IP addresses. Such an address means the core if alsbot would connect to the core's address for it.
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

// union returns a list with those of more words appended that it lacks. It doesn't change the original list.
func union(list []string, more ...string) []string {
	for _, word := range more {
		if !slices.Contains(list, word) {
			list = append(slices.Clip(list), word)
		}
	}
	return list
}
