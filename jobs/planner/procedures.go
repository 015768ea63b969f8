package planner

import (
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
)

// HookApplies reports whether a hook from the config is meant for a cluster. Some operations have two meanings: `restart` restarts
// roles on ALS, and a service on plain hosts. If a hook around such an operation includes an ALS cluster, it applies only to ALS clusters.
func HookApplies(cfg *config.Config, h config.Hook, c config.Cluster) bool {
	// A hook around the restores of all clusters may name hosts that a cluster without sources, such as staging, doesn't have.
	isForAllRestores := h.Around == archives.RestoreSource && len(h.Clusters) == 0
	if isForAllRestores && !configured.HaveSources(c) && h.Misfit(c) != "" {
		return false
	}
	return h.AppliesTo(c.Name) && !MeansRoles(cfg, h.Around, c, h.AppliesTo)
}

// MeansRoles reports whether the cluster of plain hosts c is excluded from an operation with two meanings. For example, `restart` restarts
// roles on ALS, and a service on plain hosts. If any target is an ALS cluster, the roles are meant.
// isMeant reports whether a cluster is among the targets.
func MeansRoles(cfg *config.Config, operation string, c config.Cluster, isMeant func(cluster string) bool) bool {
	worksOnRoles := model.ActionOf(operation).Roles != ""
	if !c.IsHosts() || !worksOnRoles {
		return false
	}

	isALSTarget := func(other config.Cluster) bool { return !other.IsHosts() && isMeant(other.Name) }
	return slices.ContainsFunc(cfg.Clusters, isALSTarget)
}

// hooksOf returns the config's hooks around an operation.
func hooksOf(cfg *config.Config, operation, cluster string) []model.Hook {
	var hooks []model.Hook
	c, _ := cfg.Cluster(cluster)
	for _, h := range cfg.Hooks {
		if h.Around != operation || !HookApplies(cfg, h, c) {
			continue
		}

		hook := model.Hook{Stops: h.OnFailure == config.HookStops}
		for _, s := range h.Before {
			hook.Before = append(hook.Before, configured.Task(s, h.SecretOf(s)))
		}

		for _, s := range h.After {
			hook.After = append(hook.After, configured.Task(s, h.SecretOf(s)))
		}

		hooks = append(hooks, hook)
	}

	return hooks
}
