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

// rebuiltAmong returns the commands that restore those of some hosts which lack all that their backups have.
func rebuiltAmong(ctx context.Context, bot Bot, cl config.Cluster, hosts []string) (restores []string, err error) {
	for _, host := range hosts {
		if _, isListed := cl.Host(host); !isListed {
			continue
		}

		restore := string(hostbackup.RestoreMissing(cl.Name, host))
		bot.Refresh(ctx, "plan "+restore)
		latest, err := latestRuns(ctx, bot, cl)
		i := slices.IndexFunc(latest, func(r runs.Run) bool {
			return r.Request.Has(archives.FlagMissing) && r.Request.Flag(model.FlagNode) == host
		})
		var planned runs.Run
		if err == nil && i >= 0 {
			err = bot.Ask(ctx, http.MethodGet, "/runs/"+latest[i].ID, &planned)
		}
		if err != nil {
			return nil, err
		}

		if planned.Plan != nil && hostbackup.LacksAll(*planned.Plan) {
			restores = append(restores, restore)
		}
	}

	return restores, nil
}
