package reach

import (
	"context"
	"errors"

	"alsbot/executor"
	"alsbot/executor/fanout"
	"alsbot/internal/model"
)

// Foreign returns the nodes whose runs_dir belongs to another installation. The executor checks that only for durable commands, so
// a probe that writes has to ask first.
func Foreign(ctx context.Context, p *Prober, c model.Cluster, nodes []string) (foreign []string) {
	isForeign := make([]bool, len(nodes))
	fanout.Each(nodes, func(node string) string { return node }, func(i int, node string) {
		t, err := p.Target(c, node)
		if err == nil {
			_, err = p.exec.List(ctx, t)
		}
		var refusal *executor.Error
		isForeign[i] = errors.As(err, &refusal) && refusal.Kind == executor.Foreign
	})

	for i, node := range nodes {
		if isForeign[i] {
			foreign = append(foreign, node)
		}
	}

	return foreign
}
