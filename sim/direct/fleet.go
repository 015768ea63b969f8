package direct

import (
	"context"
	"io"
	"time"

	"alsbot/executor"
)

// Fleet is the executor.Runner for a config with several clusters. It has at least one.
type Fleet []*Cluster

// of returns the cluster that has a target. If none has it, the first one refuses the connection.
func (f Fleet) of(t executor.Target) *Cluster {
	for _, c := range f {
		if c.machines[t.Addr] != nil {
			return c
		}
	}
	return f[0]
}

// Exec implements executor.Runner.
func (f Fleet) Exec(ctx context.Context, t executor.Target, argv []string, out io.Writer) (int, error) {
	return f.of(t).Exec(ctx, t, argv, out)
}

// Feed implements executor.Runner.
func (f Fleet) Feed(ctx context.Context, t executor.Target, argv []string, in io.Reader, out io.Writer) (int, error) {
	return f.of(t).Feed(ctx, t, argv, in, out)
}

// Run implements executor.Runner.
func (f Fleet) Run(ctx context.Context, t executor.Target, c executor.Command, sink executor.Sink) (executor.Exit, error) {
	return f.of(t).Run(ctx, t, c, sink)
}

// Cancel implements executor.Runner.
func (f Fleet) Cancel(ctx context.Context, t executor.Target, id string, grace time.Duration) error {
	return f.of(t).Cancel(ctx, t, id, grace)
}

// List implements executor.Runner.
func (f Fleet) List(ctx context.Context, t executor.Target) ([]executor.Held, error) {
	return f.of(t).List(ctx, t)
}

// Clean implements executor.Runner.
func (f Fleet) Clean(ctx context.Context, t executor.Target, id string) error {
	return f.of(t).Clean(ctx, t, id)
}
