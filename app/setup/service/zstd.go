package service

import (
	"context"
	"log/slog"
	"slices"

	"alsbot/app/directread"
	"alsbot/executor"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/model"
)

// installZstd installs zstd on some hosts of the config. It returns a line for each host on which that failed.
func installZstd(ctx context.Context, hosts []string) (failures []string, err error) {
	cfg, err := Load()
	if err != nil {
		return nil, err
	}

	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // All commands have ended.

	for _, cl := range cfg.Clusters {
		c := model.Cluster{Name: cl.Name, Kind: model.HostsCluster}
		var steps []model.Step
		for _, name := range cl.HostNames() {
			if slices.Contains(hosts, name) {
				steps = append(steps, hostbackup.InstallZstd(c, name))
			}
		}

		reader := directread.Reader{Exec: exec, Cluster: cl}
		results, _ := reader.Probe(ctx, c, steps) // The result of a failed probe contains its cause.
		for _, res := range results {
			if !res.OK() {
				why := hostbackup.WhyNotInstalled(res)
				failures = append(failures, "On "+res.Node+", "+why.Text+". "+why.Fix.Text)
			}
		}
	}

	return failures, ctx.Err()
}
