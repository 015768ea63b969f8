package app

import (
	"context"
	"io"

	"alsbot/app/trust"
	"alsbot/executor"
	"alsbot/internal/config"
)

// Trust is `alsbot trust`. It calls each with the SSH host keys that the bastions and nodes of the named cluster offer, and prints what
// to do next. With add, it writes the unknown keys to known_hosts, after note has recorded them in the audit log.
// It never writes a changed key.
func Trust(ctx context.Context, cfg *config.Config, name string, add bool, note func(trust.Addition) error, each func(executor.HostKeyOf),
	out io.Writer) error {
	cl, err := ClusterNamed(cfg, name)
	if err != nil {
		return err
	}
	return trust.Cluster(ctx, cl, add, note, each, out)
}
