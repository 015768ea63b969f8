package service

import (
	"context"
	"log/slog"
	"slices"

	"alsbot/app/directread"
	"alsbot/executor"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
)

// ResticHosts names the hosts that get restic. Those of Create also get their repository.
type ResticHosts struct{ Create, Install []string }

// prepareRestic returns a line for each host on which that has failed. The hosts take turns, because they may share a repository.
func prepareRestic(ctx context.Context, hosts ResticHosts) (failures []string, err error) {
	cfg, err := Load()
	if err != nil {
		return nil, err
	}

	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // All commands have ended.

	for _, cl := range cfg.Clusters {
		c := model.Cluster{Name: cl.Name, Kind: model.HostsCluster, Sources: configured.Sources(cl), BackupDir: cl.Backup.Directory}
		for _, h := range cl.Hosts {
			c.Nodes = append(c.Nodes, kato.Node{IP: h.Name, Roles: h.Roles})
		}

		for _, name := range c.NodeNames() {
			creates := slices.Contains(hosts.Create, name)
			step, isNeeded := hostbackup.PrepareRestic(c, name, creates)
			if !isNeeded || !creates && !slices.Contains(hosts.Install, name) {
				continue
			}
			results, _ := directread.Reader{Exec: exec, Cluster: cl}.Probe(ctx, c, []model.Step{step}) // A failed probe has its cause in results.
			if !results[0].OK() {
				why := hostbackup.WhyUnprepared(c, results[0])
				failures = append(failures, "On "+name+", "+why.Text+". "+why.Fix.Text)
			}
		}
	}

	return failures, ctx.Err()
}
