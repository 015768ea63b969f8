package access

import (
	"maps"
	"slices"

	"alsbot/internal/config"
)

// NamedGroups returns the config's groups in the order of their names, as a person sees them who may see the visible clusters. It leaves
// out the group `all`, and every group of which the person sees nothing.
func (rs *Rights) NamedGroups(visible Clusters) (groups []Group) {
	for _, name := range slices.Sorted(maps.Keys(rs.Config.Groups)) {
		members, _ := rs.Config.Group(name)
		if group := visible.group(name, members); len(group.Clusters) > 0 {
			groups = append(groups, group)
		}
	}
	return groups
}

// groupsToSuggest returns the names, with an @, of the groups to suggest after an unknown cluster name. visible contains the clusters that
// the person may see. It leaves out the typed name: a group's name is refused only where the command takes no group.
func (rs *Rights) groupsToSuggest(visible Clusters, typed string) (names []string) {
	for _, g := range rs.NamedGroups(visible) {
		names = append(names, "@"+g.Name)
	}
	if _, ok := rs.Config.Group(config.GroupAll); ok && len(visible) > 1 {
		names = append(names, "@"+config.GroupAll)
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "@"+typed })
}
