package config

import (
	"maps"
	"reflect"
	"slices"
	"strings"
)

var groupsType = reflect.TypeFor[map[string][]string]()

// checkGroups checks that each group has a name of its own, and each of its machines once.
func (r *report) checkGroups(c *Config, clusters []string) {
	for _, name := range slices.Sorted(maps.Keys(c.Groups)) {
		p := join("groups", name)
		switch cl, taken := c.Cluster(name); {
		case !nameForm().MatchString(name):
			r.add(p, "%s %s", shown(name), notAName)
		case taken && cl.Name == name:
			r.add(p, "%s is the name of a cluster, so @%s can't mean a group: give the group another name", shown(name), name)
		case taken:
			r.add(p, "%s is the former name of the cluster %s, which it still means: give the group another name", shown(name), cl.Name)
		case name == GroupAll:
			r.add(p, "is built in, and has every cluster: remove this group, or give it another name")
		case len(c.Groups[name]) == 0:
			r.add(p, "is empty: list its clusters, such as [prod-eu, prod-us], or remove it")
		}

		r.checkMembers(c, p, c.Groups[name], clusters)
	}
}

func (r *report) checkMembers(c *Config, list string, members, clusters []string) {
	before := map[string]bool{}
	for i, name := range members {
		p := at(list, i)
		cl, known := c.Cluster(name)
		_, isGroup := c.Groups[name]
		twins := c.sharing(cl.Name, func(other *Cluster) bool { return before[other.Name] })

		// Only the same core in the same spelling is refused. A core may also be a plain host.
		refused := slices.IndexFunc(twins, func(other Cluster) bool { return other.Core == cl.Core })
		switch {
		case !known && (isGroup || name == GroupAll):
			r.add(p, "%s is a group, and a group can't be inside a group: list its clusters here", shown(name))
		case !known && strings.HasPrefix(name, "@"):
			r.add(p, "%s begins with @: write the cluster's name without it", shown(name))
		case !known:
			r.checkClusterName(p, name, clusters)
		case !before[cl.Name] && refused >= 0:
			r.add(p, "%s shares a machine with %s, so a command would run there twice: remove one of them", shown(name), twins[refused].Name)
		case !before[cl.Name]:
			before[cl.Name] = true
			if len(twins) > 0 {
				r.warn(p, "shares a machine with %s, so a command may run there twice: remove one of them", twins[0].Name)
			}
		case slices.Contains(members[:i], name):
			r.add(p, "%s appears twice: remove one of them", shown(name))
		default:
			r.add(p, "%s appears twice, because %s is its former name: remove that one", shown(cl.Name), cl.Formerly)
		}
	}
}
