package config

import (
	"maps"
	"reflect"
	"slices"
	"strings"
)

var groupsType = reflect.TypeFor[map[string][]string]()

// checkGroups checks that each group has a name of its own, and lists each of its machines only once. clusters contains the names of
// all clusters.
func (r *report) checkGroups(c *Config, clusters []string) {
	for _, name := range slices.Sorted(maps.Keys(c.Groups)) {
		key := join("groups", name)
		switch cl, isCluster := c.Cluster(name); {
		case !nameForm().MatchString(name):
			r.add(key, "%s %s", shown(name), notAName)
		case isCluster && cl.Name == name:
			r.add(key, "%s is the name of a cluster, so @%s can't mean a group: give the group another name", shown(name), name)
		case isCluster:
			r.add(key, "%s is the former name of the cluster %s, which it still means: give the group another name", shown(name), cl.Name)
		case name == GroupAll:
			r.add(key, "is built in, and has every cluster: remove this group, or give it another name")
		case len(c.Groups[name]) == 0:
			r.add(key, "is empty: list its clusters, such as [prod-eu, prod-us], or remove it")
		}

		r.checkMembers(c, key, c.Groups[name], clusters)
	}
}

// checkMembers checks that each member of the group at listKey is a cluster, and that no cluster or machine is in the group twice.
// clusters contains the names of all clusters.
func (r *report) checkMembers(c *Config, listKey string, members, clusters []string) {
	seen := map[string]bool{}
	for i, name := range members {
		key := at(listKey, i)
		cl, isCluster := c.Cluster(name)
		_, isDefinedGroup := c.Groups[name]
		isGroup := isDefinedGroup || name == GroupAll
		overlapping := c.sharing(cl.Name, func(other *Cluster) bool { return seen[other.Name] })

		// Two members that share a machine are refused only if both have the same `core` in the same spelling, or neither has one.
		// Any other
		// overlap gets a warning, because the main node of an ALS cluster (its core) may also be listed as a plain host.
		sameCore := slices.IndexFunc(overlapping, func(other Cluster) bool { return other.Core == cl.Core })
		switch {
		case !isCluster && isGroup:
			r.add(key, "%s is a group, and a group can't be inside a group: list its clusters here", shown(name))
		case !isCluster && strings.HasPrefix(name, "@"):
			r.add(key, "%s begins with @: write the cluster's name without it", shown(name))
		case !isCluster:
			r.checkClusterName(key, name, clusters)
		case !seen[cl.Name] && sameCore >= 0:
			r.add(key, "%s shares a machine with %s, so a command would run there twice: remove one of them",
				shown(name), overlapping[sameCore].Name)
		case !seen[cl.Name]:
			seen[cl.Name] = true
			if len(overlapping) > 0 {
				r.warn(key, "shares a machine with %s, so a command may run there twice: remove one of them", overlapping[0].Name)
			}
		case slices.Contains(members[:i], name):
			r.add(key, "%s appears twice: remove one of them", shown(name))
		default:
			r.add(key, "%s appears twice, because %s is its former name: remove that one", shown(cl.Name), cl.Formerly)
		}
	}
}
