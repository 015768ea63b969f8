package series

import (
	"slices"

	"alsbot/backups"
	"alsbot/config"
	"alsbot/internal/machine/source"
	"alsbot/internal/planning/archives"
	"alsbot/internal/planning/configured"
)

// Vanished returns the last backup of each series of a database server that the config still covers, and that the last backup of its
// host hasn't found. all has the cluster's records, the oldest first.
func Vanished(in config.Cluster, all []backups.Archive) (gone []backups.Archive) {
	present := map[string]bool{}
	hasFailed := map[string]bool{}
	for _, a := range archives.LastRound(all) {
		present[a.Series()] = true
		// A server that couldn't be asked may have all its databases. Its failed backup is the problem then.
		hasFailed[a.Node] = hasFailed[a.Node] || a.Verdict == backups.Failed && a.Source.Database == "" && a.Source.Kind.HasServers()
	}
	roles := map[string][]string{}
	for _, h := range in.Hosts {
		roles[h.Name] = h.Roles
	}
	sources := configured.Sources(in)
	for _, a := range slices.Backward(all) {
		own, isListed := roles[a.Node]
		if a.Source == nil || !a.Source.Kind.HasServers() || a.Verdict != backups.Verified || present[a.Series()] || !isListed ||
			hasFailed[a.Node] {
			continue
		}
		present[a.Series()] = true
		if slices.ContainsFunc(sources, func(s source.Source) bool { return s.IsOn(a.Node, own) && s.Covers(*a.Source) }) {
			gone = append(gone, a)
		}
	}
	slices.Reverse(gone)
	return gone
}
