package machine

import (
	"maps"
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/machine/baseline"
)

// Cluster contains the states of a cluster's machines by node, with the changelogs applied. It may contain ALS nodes that left the
// cluster.
type Cluster map[string]State

// Records returns the records of the machines that still need something (an open item), such as a reboot or security updates.
func (c Cluster) Records() map[string]Record {
	records := map[string]Record{}
	for node, s := range c {
		if r := s.Record(); len(r.Items) > 0 {
			records[node] = r
		}
	}
	return records
}

// Services returns what is known of each host's services.
func (c Cluster) Services() map[string]ServiceReading {
	services := map[string]ServiceReading{}
	for host, s := range c {
		services[host] = s.Services
	}
	return services
}

// Present returns the nodes that the cluster has now. hosts contains the plain hosts of the config, and is empty for an ALS cluster.
// There, the last list from ALS's own tool kato decides, with the main node under the name "core". Until kato has listed the nodes,
// all known nodes count.
func (c Cluster) Present(hosts []string) []string {
	listed := c[kato.Core].Nodes
	switch {
	case len(hosts) > 0:
		return hosts
	case len(listed.Names) == 0:
		return slices.Sorted(maps.Keys(c))
	}

	nodes := slices.Clone(listed.Names)
	for i, name := range nodes {
		if name == listed.Core || kato.IsLoopback(name) {
			nodes[i] = kato.Core
		}
	}

	return nodes
}

// Items returns what the cluster's present machines still need (their open items), such as a reboot or the repair of a failed service.
// hosts contains the plain hosts of the config, and is empty for an ALS cluster. ignore matches the units whose failure doesn't count.
// Items about ALS roles stay when their node leaves the cluster, because the status from ALS's own tool kato decides about those.
func (c Cluster) Items(hosts []string, ignore baseline.Patterns) (items []ShownItem) {
	isALS := len(hosts) == 0
	present := c.Present(hosts)
	nodes := hosts
	if isALS {
		nodes = slices.Sorted(maps.Keys(c))
	}

	for _, node := range nodes {
		state := c[node]
		record := state.Record()
		if !isALS {
			if failed, open := state.Services.Item(ignore); open {
				record.Open(failed)
			}
			// apt would install a version that alsbot's pins should keep out.
			if state.Pinning.Leak.Lasts() {
				items = append(items, state.Pinning.Leak.Shown(node))
			}
		}

		hasLeft := isALS && node != kato.Core && !slices.Contains(present, node)
		for _, item := range record.Items {
			// item.ALS is set for an item about ALS roles. It has no subjects while kato's status shows none of those roles.
			rolesAreAway := item.ALS != nil && len(item.Subjects) == 0
			leftWithNode := item.ALS == nil && hasLeft
			if rolesAreAway || leftWithNode {
				continue
			}

			shown := ShownItem{Node: node, Item: item, Oldest: record.OldestFix(item)}
			if item.Kind == Updates {
				updates := state.Updates
				shown.Count = updates.Security - updates.SuspectSecurity
				// If all security updates are held back, `os patch` would install none of them.
				shown.ByHand = shown.Count == 0 && updates.HeldSecurity+updates.SuspectSecurity > 0
			}
			items = append(items, shown)
		}
	}

	return items
}
