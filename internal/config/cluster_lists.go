package config

import (
	"maps"
	"slices"
	"strings"
)

// Several keys limit something to a list of clusters, and each may name groups. Load replaces a group by its clusters, so nothing
// after Load finds a group in such a list.

// clusterLists returns pointers to the lists that limit a freeze, a notification target, a procedure or a hook to some clusters.
// Such a list means all clusters when it is empty.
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

// checkClusterList checks that each name in the list at listKey is the name of a cluster or a group.
func (r *report) checkClusterList(c *Config, listKey string, names []string) {
	var clusters []string
	for i := range c.Clusters {
		clusters = append(clusters, c.Clusters[i].Name)
	}

	groups := append(slices.Sorted(maps.Keys(c.Groups)), GroupAll)
	known := slices.Concat(clusters, groups)
	for i, name := range names {
		if len(clusters) > 0 && !slices.Contains(known, name) {
			r.add(at(listKey, i), "%s isn't configured%s; the clusters are: %s; the groups are: %s",
				shown(name), suggest(name, known), strings.Join(clusters, ", "), strings.Join(groups, ", "))
		}
	}
}

// expandGroups replaces each group by its clusters in all lists of clusters. It must run after the checks, because they report
// positions in the lists as written.
func (c *Config) expandGroups() {
	// A procedure keeps only the listed clusters on which it can run.
	for i, proc := range c.Procedures {
		if !c.containsGroupAll(proc.Clusters) {
			c.Procedures[i].Clusters = c.runnableClusters(proc)
		}
	}

	for _, list := range c.clusterLists() {
		if c.containsGroupAll(*list) {
			*list = nil // An empty list means all clusters.
		}
		*list = c.withMembers(*list)
	}

	for i, n := range c.Notices {
		c.Notices[i].OwnersOf = c.withMembers(n.OwnersOf)
	}
}

// containsGroupAll reports whether a list contains the group of all clusters. If a cluster is called "all", the name means that cluster.
func (c *Config) containsGroupAll(names []string) bool {
	_, isCluster := c.Cluster(GroupAll)
	return !isCluster && slices.Contains(names, GroupAll)
}

// withMembers returns a copy of a list in which each group is replaced by its clusters. A group adds no cluster that is already listed.
func (c *Config) withMembers(names []string) []string {
	expanded := names[:0:0]
	for _, name := range names {
		members, isGroup := c.Group(name)
		if !isGroup {
			expanded = append(expanded, name)
			continue
		}

		if name == GroupAll {
			members = c.Clusters // The method Group omits a cluster's second name, but a rule applies under every name.
		}

		for _, member := range members {
			if !slices.Contains(names, member.Name) && !slices.Contains(expanded, member.Name) {
				expanded = append(expanded, member.Name)
			}
		}
	}

	return expanded
}

// runnableClusters returns the clusters of a procedure's list on which the procedure can run, such as those that have its hosts. If there
// is none, it returns the list unchanged, because an empty list would mean all clusters. checkFit reports that mistake.
func (c *Config) runnableClusters(proc Procedure) []string {
	var runnable []string
	for _, name := range c.withMembers(proc.Clusters) {
		cluster, _ := c.Cluster(name)
		// Misfit returns the reason why the procedure can't run there.
		if proc.Misfit(cluster) == "" {
			runnable = append(runnable, name)
		}
	}

	if len(runnable) == 0 {
		return proc.Clusters
	}
	return runnable
}

// checkFitOfGroup reports a mistake if a procedure is meant for a group of clusters, but can run on none of them. Otherwise it warns of
// each cluster on which the procedure can't run, for example because it names a host that the cluster lacks.
func (r *report) checkFitOfGroup(key string, proc Procedure, members []Cluster) {
	canRunOn := func(member Cluster) bool { return proc.Misfit(member) == "" }
	if !slices.ContainsFunc(members, canRunOn) {
		r.add(key, "%s", proc.Misfit(members[0]))
		return
	}

	for _, member := range members {
		if why := proc.Misfit(member); why != "" {
			r.warn(key+".clusters", "leaves out @%s, because %s", member.Name, why)
		}
	}
}
