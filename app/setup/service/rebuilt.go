package service

import (
	"context"
	"net/http"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// restoresForRebuiltHosts returns a restore command for each of the hosts that is in the cluster, and lacks all the data of its backups.
// That is so after a host was installed anew. To find that out, it has the service plan the restore, which changes nothing.
func restoresForRebuiltHosts(ctx context.Context, bot Bot, cl config.Cluster, hosts []string) (restores []string, err error) {
	for _, host := range hosts {
		if _, isListed := cl.Host(host); !isListed {
			continue
		}

		restore := string(hostbackup.RestoreMissing(cl.Name, host))
		bot.Refresh(ctx, "plan "+restore)
		plan, err := latestRestorePlan(ctx, bot, cl, host)
		if err != nil {
			return nil, err
		}

		if plan != nil && hostbackup.LacksAll(*plan) {
			restores = append(restores, restore)
		}
	}

	return restores, nil
}

// latestRestorePlan returns the plan of the newest run of `restore --missing` for a host. It returns nil if there is no such run or plan.
func latestRestorePlan(ctx context.Context, bot Bot, cl config.Cluster, host string) (*model.Plan, error) {
	latest, err := latestRuns(ctx, bot, cl)
	if err != nil {
		return nil, err
	}

	i := slices.IndexFunc(latest, func(r runs.Run) bool {
		return r.Request.Has(archives.FlagMissing) && r.Request.Flag(model.FlagNode) == host
	})
	if i < 0 {
		return nil, nil
	}

	var run runs.Run
	if err := bot.Ask(ctx, http.MethodGet, "/runs/"+latest[i].ID+"?brief", &run); err != nil {
		return nil, err
	}
	return run.Plan, nil
}
