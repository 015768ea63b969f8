package policy

import (
	"alsbot/config"
	"alsbot/internal/model"
	"alsbot/internal/planning/configured"
)

// CommandsOn returns the commands that a cluster has. If the config has no such cluster, it returns all.
func CommandsOn(cfg *config.Config, all model.Catalogue, cluster string) model.Catalogue {
	switch c, ok := cfg.Cluster(cluster); {
	case !ok:
		return all
	case c.IsHosts() && !configured.HaveSources(c):
		return model.WithoutSources(all).For(model.HostsCluster)
	case c.IsHosts():
		return all.For(model.HostsCluster)
	}
	return all.For(model.ALSCluster)
}
