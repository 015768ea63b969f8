package policy

import (
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
)

// CommandsOn returns those of the commands that a cluster has, which depends on whether it is an ALS cluster or consists of plain hosts.
// Plain hosts without backup sources lack the commands that need those. If the config has no such cluster, it returns all commands.
func CommandsOn(cfg *config.Config, commands model.Catalogue, cluster string) model.Catalogue {
	c, isKnown := cfg.Cluster(cluster)
	switch {
	case !isKnown:
		return commands
	case c.IsHosts() && !configured.HaveSources(c):
		return commands.WithoutOwnSources().For(model.HostsCluster)
	case c.IsHosts():
		return commands.For(model.HostsCluster)
	}
	return commands.For(model.ALSCluster)
}

// OperationOf returns the operation or the procedure of a request, in the form that its cluster has. If the config no longer has that
// operation, it returns the zero Operation.
func (p Rules) OperationOf(req model.Request) model.Operation {
	op, _ := p.Commands.Find(req.Operation)
	c, _ := p.Config.Cluster(req.Cluster)
	return op.OnKind(configured.Kind(c))
}
