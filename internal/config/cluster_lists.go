package config

import (
	"maps"
	"slices"
	"strings"
)

// Several keys limit something to a list of clusters, and each may name groups. Load replaces a group by its clusters, so nothing
// after Load finds a group in such a list.

// clusterLists returns the lists of clusters that mean all clusters when they are empty.
func (c *Config) clusterLists() (lists []*[]string) {
	for i := range c.Freezes {
		lists = append(lists, &c.Freezes[i].Clusters)
	}

	for i := range c.Notify {
		lists = append(lists, &c.Notify[i].Clusters)
	}

	for i := range c.Procedures {
		lists = append(lists, &c.Procedures[i].Clusters)
	}

	for i := range c.Hooks {
		lists = append(lists, &c.Hooks[i].Clusters)
	}

	return lists
}

// checkClusterList checks that each name of a list is that of a cluster or a group.
func (r *report) checkClusterList(c *Config, list string, names []string) {
	var clusters []string
	for i := range c.Clusters {
		clusters = append(clusters, c.Clusters[i].Name)
	}

	groups := append(slices.Sorted(maps.Keys(c.Groups)), GroupAll)
	known := slices.Concat(clusters, groups)
	for i, name := range names {
		if len(clusters) > 0 && !slices.Contains(known, name) {
			r.add(at(list, i), "%s isn't configured%s; the clusters are: %s; the groups are: %s",
				shown(name), suggest(name, known), strings.Join(clusters, ", "), strings.Join(groups, ", "))
		}
	}
}

// expandGroups replaces the groups in all lists of clusters. It follows the checks, which report positions in the lists as written.
func (c *Config) expandGroups() {
	for i, p := range c.Procedures {
		if !c.namesAll(p.Clusters) {
			c.Procedures[i].Clusters = c.fitting(p)
		}
	}

	for _, list := range c.clusterLists() {
		if c.namesAll(*list) {
			*list = nil // An empty list means all clusters.
		}
		*list = c.withMembers(*list)
	}

	for i, n := range c.Notices {
		c.Notices[i].OwnersOf = c.withMembers(n.OwnersOf)
	}
}

// namesAll reports whether a list has the group of all clusters.
func (c *Config) namesAll(names []string) bool {
	_, isCluster := c.Cluster(GroupAll)
	return !isCluster && slices.Contains(names, GroupAll)
}

// withMembers returns a list with the clusters of each group in the group's place. A group adds no cluster that the list already has.
func (c *Config) withMembers(names []string) []string {
	expanded := names[:0:0]
	for _, name := range names {
		members, isGroup := c.Group(name)
		if !isGroup {
			expanded = append(expanded, name)
			continue
		}

		if name == GroupAll {
			members = c.Clusters // Group leaves out the second name of a cluster, but a rule holds under every name.
		}

		for _, member := range members {
			if !slices.Contains(names, member.Name) && !slices.Contains(expanded, member.Name) {
				expanded = append(expanded, member.Name)
			}
		}
	}

	return expanded
}

// fitting returns the clusters of a procedure's list on which it can run. If there is none, it returns the list as it is, because an
// empty list would mean all clusters. checkFit reports that mistake.
func (c *Config) fitting(p Procedure) []string {
	fit := slices.DeleteFunc(c.withMembers(p.Clusters), func(name string) bool {
		cluster, _ := c.Cluster(name)
		return p.Misfit(cluster) != ""
	})
	if len(fit) == 0 {
		return p.Clusters
	}
	return fit
}

// checkFitOfGroup reports a group on none of whose clusters a procedure can run. It warns of each cluster that is left out.
func (r *report) checkFitOfGroup(p string, proc Procedure, members []Cluster) {
	if !slices.ContainsFunc(members, func(member Cluster) bool { return proc.Misfit(member) == "" }) {
		r.add(p, "%s", proc.Misfit(members[0]))
		return
	}
	for _, member := range members {
		if why := proc.Misfit(member); why != "" {
			r.warn(p+".clusters", "leaves out @%s, because %s", member.Name, why)
		}
	}
}
