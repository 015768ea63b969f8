package app

import (
	"context"
	"io"

	"alsbot/app/trial"
	"alsbot/app/trust"
	"alsbot/executor"
	"alsbot/internal/config"
)

// Trusted describes host keys that a person adds to known_hosts.
type Trusted = trust.Addition

// Trust calls each with the host keys that a cluster's bastions and nodes offer, and prints what to do next. With add, it writes the
// unknown keys to known_hosts, after note has recorded them in the audit log. It never writes a changed key.
func Trust(ctx context.Context, cfg *config.Config, name string, add bool, note func(Trusted) error, each func(executor.HostKeyOf),
	out io.Writer) error {
	cl, err := ClusterNamed(cfg, name)
	if err != nil {
		return err
	}
	return trust.Cluster(ctx, cl, add, note, each, out)
}

// TryProcedures plans and judges the commands in a file of trials, and prints how each ended. It contacts no node. It reports
// whether all commands ended as the file expects.
func TryProcedures(cfg *config.Config, file string, out io.Writer) (good bool, err error) {
	return trial.Run(cfg, file, out)
}
