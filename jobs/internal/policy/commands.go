package policy

import (
	"alsbot/als"
	"alsbot/config"
)

// CommandsOn returns the commands that a cluster has. If the config has no such cluster, it returns all.
func CommandsOn(cfg *config.Config, all als.Catalogue, cluster string) als.Catalogue {
	switch c, ok := cfg.Cluster(cluster); {
	case !ok:
		return all
	case c.IsHosts():
		return all.For(als.HostsCluster)
	}
	return all.For(als.ALSCluster)
}
