package machine

import (
	"maps"
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/machine/baseline"
)

// Cluster has the states of a cluster's machines by node, with the changelogs applied. It may have ALS nodes that have left.
type Cluster map[string]State

// Records returns the records of the machines that have open items.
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
	all := map[string]ServiceReading{}
	for host, s := range c {
		all[host] = s.Services
	}
	return all
}

// Present returns the nodes that the cluster has now. hosts has the plain hosts of the config, and is empty for ALS.
// Until kato has listed the nodes, all known ones count.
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

// Items derives the open items of the present machines. ignore has the units whose failure doesn't count.
// Items about ALS roles stay when their node leaves, because kato's status decides about those.
func (c Cluster) Items(hosts []string, ignore baseline.Patterns) (all []ShownItem) {
	nodes := hosts
	present := c.Present(hosts)
	if len(hosts) == 0 {
		nodes = slices.Sorted(maps.Keys(c))
	}

	for _, node := range nodes {
		hasLeft := len(hosts) == 0 && node != kato.Core && !slices.Contains(present, node)
		s := c[node]
		r := s.Record()
		if failed, open := s.Services.Item(ignore); open && len(hosts) > 0 {
			r.Open(failed)
		}
		if s.Pinning.Leak.Lasts() && len(hosts) > 0 {
			all = append(all, s.Pinning.Leak.Shown(node))
		}

		for _, item := range r.Items {
			rolesAreAway := item.ALS != nil && len(item.Subjects) == 0
			if rolesAreAway || (hasLeft && item.ALS == nil) {
				continue
			}
			shown := ShownItem{Node: node, Item: item, Oldest: r.OldestFix(item)}
			if item.Kind == Updates {
				shown.Count = s.Updates.Security - s.Updates.SuspectSecurity
				shown.ByHand = shown.Count == 0 && s.Updates.HeldSecurity+s.Updates.SuspectSecurity > 0
			}
			all = append(all, shown)
		}
	}

	return all
}
