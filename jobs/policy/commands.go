package policy

import (
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
)

// CommandsOn returns the commands that a cluster has. If the config has no such cluster, it returns all.
func CommandsOn(cfg *config.Config, all model.Catalogue, cluster string) model.Catalogue {
	switch c, ok := cfg.Cluster(cluster); {
	case !ok:
		return all
	case c.IsHosts() && !configured.HaveSources(c):
		return all.WithoutSources().For(model.HostsCluster)
	case c.IsHosts():
		return all.For(model.HostsCluster)
	}
	return all.For(model.ALSCluster)
}

// OperationOf returns the operation or the procedure of a request, as its cluster has it. If the config no longer has that, it
// returns the zero Operation.
func (p Rules) OperationOf(req model.Request) model.Operation {
	op, _ := p.Commands.Find(req.Operation)
	c, _ := p.Config.Cluster(req.Cluster)
	return op.OnKind(configured.Kind(c))
}
