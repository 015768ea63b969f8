package reach

import (
	"context"

	"alsbot/executor"
	"alsbot/executor/fanout"
	"alsbot/internal/model"
)

// Foreign returns the nodes whose runs_dir, where alsbot keeps its commands, belongs to another installation of alsbot. The executor
// checks that only for commands that run on without a connection, so a plain command that writes has to ask first.
func Foreign(ctx context.Context, p *Prober, c model.Cluster, nodes []string) (foreign []string) {
	isForeign := make([]bool, len(nodes))
	fanout.Each(nodes, func(node string) string { return node }, func(i int, node string) {
		isForeign[i] = p.hasForeignRunsDir(ctx, c, node)
	})

	for i, node := range nodes {
		if isForeign[i] {
			foreign = append(foreign, node)
		}
	}

	return foreign
}

// hasForeignRunsDir reports whether a node answers that its runs_dir belongs to another installation. Any other failure gives false.
func (p *Prober) hasForeignRunsDir(ctx context.Context, c model.Cluster, node string) bool {
	target, err := p.Target(c, node)
	if err != nil {
		return false
	}

	_, err = p.exec.List(ctx, target)
	return hasKind(err, executor.Foreign)
}
