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

// ResticHosts names the hosts on which restic gets installed. The hosts in Create also create their repository.
type ResticHosts struct{ Create, Install []string }

// prepareRestic installs restic and creates the repositories. It returns a line for each host on which that failed. It handles one host at
// a time, because hosts may share a repository.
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
			if !creates && !slices.Contains(hosts.Install, name) {
				continue
			}
			step, isNeeded := hostbackup.PrepareRestic(c, name, creates)
			// The host backs up nothing with restic.
			if !isNeeded {
				continue
			}

			reader := directread.Reader{Exec: exec, Cluster: cl}
			results, _ := reader.Probe(ctx, c, []model.Step{step}) // The result of a failed probe contains its cause.
			if !results[0].OK() {
				why := hostbackup.WhyUnprepared(c, results[0])
				failures = append(failures, "On "+name+", "+why.Text+". "+why.Fix.Text)
			}
		}
	}

	return failures, ctx.Err()
}
