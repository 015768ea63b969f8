package jobs

import (
	"context"
	"maps"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
)

// This file answers a restore that is meant to bring the backup of one cluster to a host of another one.

// redirectRestore refuses a restore whose host isn't in the cluster that it names, but in one other cluster that the person may see.
// The answer offers the command for that other cluster. Any other command is returned as it is.
func (e *Engine) redirectRestore(ctx context.Context, ask reply.Ask, text string, command placed) placed {
	isRestoreToHost := command.err == nil && command.op.Name == archives.RestoreSource && command.namesHosts()
	named, isKnown := e.cfg.Cluster(command.req.Cluster)
	if !isRestoreToHost || !isKnown {
		return command
	}

	visible, err := e.rights.Visible(ctx, ask.By, access.AllClusters)
	if err != nil || !visible.Has(named.Name) {
		return command // The check of the person's access gives the answer.
	}

	isVisibleHosts := func(c candidate) bool { return visible.Has(c.cluster.Name) && !c.isALS() }
	withHost := withNamedHosts(e.candidatesFor(text).where(isVisibleHosts))
	if len(withHost) != 1 || withHost.has(named.Name) {
		return command
	}

	meant := withOrigin(withHost, access.Clusters{named})[0].onItsCluster().req
	next := model.Offer("To bring the data there, type %s.", model.Typed(meant.Command()))
	answer, _ := reply.Refused(model.Refuse(next, "Nothing started: %s is a host of @%s", meant.Flag(model.FlagNode), meant.Cluster))
	command.unclear = &answer
	return command
}

// withOrigin completes a `restore latest` that is typed for one cluster, or in its channel, and names a host of another cluster that has
// no backups. It can only mean a backup of the first cluster, which is the only one in origin, so it gets that cluster as its --from.
func withOrigin(candidates candidateList, origin access.Clusters) candidateList {
	if len(origin) != 1 || !configured.HaveSources(origin...) {
		return candidates
	}

	for i, c := range candidates {
		restoresLatest := c.op.Name == archives.RestoreSource && c.op.NamesLatest(c.req)
		if restoresLatest && !configured.HaveSources(*c.cluster) && !c.req.Has(model.FlagFrom) {
			candidates[i].req.Flags = maps.Clone(c.req.Flags) // The request has at least the flag that names the host.
			candidates[i].req.Flags[model.FlagFrom] = []string{origin[0].Name}
		}
	}
	return candidates
}
