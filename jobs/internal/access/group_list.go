package access

import (
	"maps"
	"slices"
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
