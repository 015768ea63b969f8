package config

import "slices"

// GroupAll is the name of the group that has every cluster.
const GroupAll = "all"

// Group returns the clusters of a group, in the group's order. A cluster that has the name, or had it before, wins over a group.
// The group `all` has each cluster once: of several names for the same core or the same hosts, it takes the first.
func (c *Config) Group(name string) (members []Cluster, ok bool) {
	if _, taken := c.Cluster(name); taken {
		return nil, false
	}
	if name == GroupAll {
		for i := range c.Clusters {
			if one := &c.Clusters[i]; !slices.ContainsFunc(members, func(m Cluster) bool { return m.isSameAs(one) }) {
				members = append(members, *one)
			}
		}
		return members, true
	}
	for _, member := range c.Groups[name] {
		if one, known := c.Cluster(member); known {
			members = append(members, one)
		}
	}
	return members, len(members) > 0
}

// isSameAs reports whether two names lead to the same core, or to the same plain hosts. Clusters that have only some hosts in common
// are different.
func (c Cluster) isSameAs(other *Cluster) bool {
	isOthers := func(h Host) bool {
		return slices.ContainsFunc(other.Hosts, func(o Host) bool { return o.Endpoint() == h.Endpoint() })
	}
	return c.SharesMachine(other) && len(c.Hosts) == len(other.Hosts) &&
		!slices.ContainsFunc(c.Hosts, func(h Host) bool { return !isOthers(h) })
}
