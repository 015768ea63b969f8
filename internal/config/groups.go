package config

// GroupAll is the name of the group that has every cluster.
const GroupAll = "all"

// Group returns the clusters of a group, in the group's order. A cluster that has the name, or had it before, wins over a group.
// The group `all` has each cluster once: of several names for the same core or the same hosts, it takes the first.
func (c *Config) Group(name string) (members []Cluster, ok bool) {
	if _, taken := c.Cluster(name); taken {
		return nil, false
	}

	if name == GroupAll {
		type content struct {
			isHosts  bool
			machines string
		}
		machines := c.Machines()
		seen := map[content]bool{}

		for _, one := range c.Clusters {
			if len(machines.Sharing(one.Name)) > 0 {
				has := content{one.IsHosts(), machines.Set(one.Name)}
				if seen[has] {
					continue
				}
				seen[has] = true
			}
			members = append(members, one)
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
