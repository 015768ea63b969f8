package planner

import (
	"context"

	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
)

// addOrigins gives a restore on plain hosts the other clusters whose backups its `latest` may mean, with their records. It adds only
// clusters that the requester operates. One that the request doesn't name also has to be visible to all who can read the run's answer.
func (p *Planner) addOrigins(ctx context.Context, op model.Operation, r runs.Run, cluster *model.Cluster) error {
	for _, c := range p.Config.Clusters {
		if !configured.HaveSources(c) || !hostbackup.WantsOrigin(r.Request, *cluster, c.Name) {
			continue
		}
		if !r.Request.Has(model.FlagFrom) && !p.mayReadersSee(r, c.Name) {
			continue
		}

		isOperator, err := p.Rights.May(ctx, r.By, reply.Operator, c.Name, access.Fresh)
		if err != nil {
			return p.Rights.LookupFailed(r.By, err)
		}
		if !isOperator {
			continue
		}

		origin := p.clusterFromConfig(op, r, c)
		origin.Sources = configured.Sources(c)
		origin.Zone = cluster.Zone // People type and read times in the zone of the request's cluster.

		const withArchives, withEarlier = true, false
		onOrigin := model.Request{Operation: op.Name, Cluster: c.Name}
		if origin.History, err = p.Ledger.History(ctx, onOrigin, withArchives, withEarlier); err != nil {
			return err
		}
		cluster.Origins = append(cluster.Origins, origin)
	}

	return nil
}

// mayReadersSee reports whether the viewers of a run's cluster, and the channel in which it was typed, may see another cluster.
func (p *Planner) mayReadersSee(r runs.Run, other string) bool {
	isHiddenInChannel := r.Origin.Channel != "" && !audience.OfChannel(p.Config, r.Origin.Channel).MaySee(other)
	return !isHiddenInChannel && audience.OfCluster(p.Config, r.Request.Cluster).MaySee(other)
}
