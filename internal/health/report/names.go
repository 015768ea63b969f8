package report

import (
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/text/prose"
)

// MaxNames is how many patches or clusters a line names at most.
const MaxNames = 3

// NameClusters names some clusters for a message: up to four by name, and of more the first three with a count of the others.
func NameClusters(clusters []string) string {
	var names []string
	for _, name := range clusters {
		names = append(names, "@"+name)
	}
	if len(names) == MaxNames+1 { // "And 1 more" is no shorter than a name.
		return prose.FirstNames(names, len(names), len(names), ", ")
	}
	return prose.FirstNames(names, len(names), MaxNames, ", ")
}

// IsWholeGroup reports whether some clusters include every member of a group.
func IsWholeGroup(cfg *config.Config, group string, clusters []string) bool {
	members, ok := cfg.Group(group)
	if !ok {
		return false
	}

	for _, member := range members {
		if !slices.Contains(clusters, member.Name) {
			return false
		}
	}
	return true
}

// NamePart names some clusters of a group. If they are several and make up the whole group, it uses the group's name.
func NamePart(cfg *config.Config, group string, clusters []string) string {
	if len(clusters) > 1 && IsWholeGroup(cfg, group, clusters) {
		return "@" + group
	}
	return NameClusters(clusters)
}
