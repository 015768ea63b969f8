package config

// GroupAll is the name of the built-in group that contains every cluster.
const GroupAll = "all"

// Group returns the clusters of a group, in the group's order. If name is a cluster's present or former name, it is no group.
// The group `all` contains each cluster once: of several names for the same core or the same hosts, it takes the first.
func (c *Config) Group(name string) (members []Cluster, ok bool) {
	if _, isCluster := c.Cluster(name); isCluster {
		return nil, false
	}
	if name == GroupAll {
		return c.distinctClusters(), true
	}

	for _, member := range c.Groups[name] {
		if cl, known := c.Cluster(member); known {
			members = append(members, cl)
		}
	}

	return members, len(members) > 0
}

// distinctClusters returns all clusters, except those that have the same kind and exactly the same machines as an earlier cluster.
func (c *Config) distinctClusters() (clusters []Cluster) {
	type identity struct {
		isHosts  bool
		machines string
	}
	machines := c.Machines()
	seen := map[identity]bool{}

	for _, cl := range c.Clusters {
		if len(machines.Sharing(cl.Name)) > 0 {
			id := identity{isHosts: cl.IsHosts(), machines: machines.Set(cl.Name)}
			if seen[id] {
				continue
			}
			seen[id] = true
		}
		clusters = append(clusters, cl)
	}

	return clusters
}
