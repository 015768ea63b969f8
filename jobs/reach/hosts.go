package reach

import (
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// Hosts returns the plain hosts of a cluster as nodes, in the order of the config. An ALS cluster has none.
func Hosts(c config.Cluster) (nodes []kato.Node) {
	for _, h := range c.Hosts {
		nodes = append(nodes, kato.Node{IP: h.Name, Roles: h.Roles})
	}
	return nodes
}

// hostTarget returns how a plain host is reached. A name that the config doesn't have is an error, of type *model.Refusal.
func hostTarget(c config.Cluster, name string) (executor.Target, error) {
	h, ok := c.Host(name)
	t := targetAt(c, h)
	t.Name = name + " (@" + c.Name + ")"
	if !ok {
		return t, &model.Refusal{Text: "@" + c.Name + " has no host " + name + " in alsbot's config",
			Next: model.Advise("Its hosts are %s.", prose.List(c.HostNames()))}
	}
	return t, nil
}
