package main

import (
	"maps"
	"slices"
	"strings"

	"alsbot/app"
	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
)

// namesOneCluster makes a completion offer only clusters. With model.NamesCluster, it offers the groups too.
const namesOneCluster model.Named = "one cluster"

// groupSuggestions returns the config's groups for completion. It includes the group `all` only if there are several clusters.
func groupSuggestions(cfg *config.Config) (suggestions []grammar.Suggestion) {
	names := slices.Sorted(maps.Keys(cfg.Groups))
	if len(cfg.Clusters) > 1 {
		names = append(names, config.GroupAll)
	}

	for _, name := range names {
		members, ok := cfg.Group(name)
		if !ok {
			continue
		}

		var clusters []string
		for _, member := range members {
			clusters = append(clusters, member.Name)
		}
		suggestions = append(suggestions, grammar.Suggestion{Text: name, Help: "group: " + report.NameClusters(clusters)})
	}

	return suggestions
}

// isGroup reports whether a typed name, with or without its @, is that of a group.
func isGroup(cfg *config.Config, name string) bool {
	_, ok := cfg.Group(strings.TrimPrefix(name, "@"))
	return ok
}

// refuseGroup returns an error if a subcommand for one cluster was given a group.
func refuseGroup(cfg *config.Config, name string) error {
	if !isGroup(cfg, name) {
		return nil
	}
	_, err := app.ClusterNamed(cfg, name) // For a group, the error lists its clusters.
	return usageError{err}
}
