package policy

import (
	"alsbot/config"
	"alsbot/internal/kernel"
)

// CommandsOn returns the commands that a cluster has. If the config has no such cluster, it returns all.
func CommandsOn(cfg *config.Config, all kernel.Catalogue, cluster string) kernel.Catalogue {
	switch c, ok := cfg.Cluster(cluster); {
	case !ok:
		return all
	case c.IsHosts():
		return all.For(kernel.HostsCluster)
	}
	return all.For(kernel.ALSCluster)
}
