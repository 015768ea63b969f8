package planner

import (
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
)

// HookApplies reports whether a hook is meant for a cluster. `restart` means roles on ALS and a service on plain hosts, so a hook
// around it that reaches an ALS cluster is only for ALS.
func HookApplies(cfg *config.Config, h config.Hook, c config.Cluster) bool {
	return h.AppliesTo(c.Name) && !MeansRoles(cfg, h.Around, c, h.AppliesTo)
}

// MeansRoles reports whether a cluster of plain hosts is no target of an operation on roles, because ALS clusters are meant too.
func MeansRoles(cfg *config.Config, operation string, c config.Cluster, isMeant func(cluster string) bool) bool {
	isALS := func(other config.Cluster) bool { return !other.IsHosts() && isMeant(other.Name) }
	return c.IsHosts() && model.ActionOf(operation).Roles != "" && slices.ContainsFunc(cfg.Clusters, isALS)
}

// hooksOf returns the config's hooks around an operation.
func hooksOf(cfg *config.Config, operation, cluster string) []model.Hook {
	var out []model.Hook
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

		out = append(out, hook)
	}

	return out
}
