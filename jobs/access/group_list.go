package access

import (
	"maps"
	"slices"

	"alsbot/internal/config"
)

// NamedGroups returns the config's groups by name, as somebody sees them who may see these clusters. It leaves out the group `all`,
// and every group of which the person sees nothing.
func (rs *Rights) NamedGroups(seen Clusters) (groups []Group) {
	for _, name := range slices.Sorted(maps.Keys(rs.Config.Groups)) {
		members, _ := rs.Config.Group(name)
		if g := seen.group(name, members); len(g.Clusters) > 0 {
			groups = append(groups, g)
		}
	}
	return groups
}

// groupsToSuggest returns the groups of somebody who may see these clusters, as people type them. It leaves out the typed name,
// which is refused only where a command takes no group.
func (rs *Rights) groupsToSuggest(seen Clusters, typed string) (names []string) {
	for _, g := range rs.NamedGroups(seen) {
		names = append(names, "@"+g.Name)
	}
	if _, ok := rs.Config.Group(config.GroupAll); ok && len(seen) > 1 {
		names = append(names, "@"+config.GroupAll)
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "@"+typed })
}
