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

// namesOneCluster is completed with the clusters alone. model.NamesCluster is completed with the groups too.
const namesOneCluster model.Named = "one cluster"

// groupSuggestions returns the config's groups for completion. It has `all` only if there are several clusters.
func groupSuggestions(cfg *config.Config) (out []grammar.Suggestion) {
	names := slices.Sorted(maps.Keys(cfg.Groups))
	if len(cfg.Clusters) > 1 {
		names = append(names, config.GroupAll)
	}

	for _, name := range names {
		members, ok := cfg.Group(name)
		var clusters []string
		for _, m := range members {
			clusters = append(clusters, m.Name)
		}
		if ok {
			out = append(out, grammar.Suggestion{Text: name, Help: "group: " + report.NameClusters(clusters)})
		}
	}

	return out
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
	_, err := app.ClusterNamed(cfg, name)
	return usageError{err}
}
