package jobs

import (
	"context"

	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
)

// This file keeps hidden clusters out of the channel in which a command was typed.

// chooseReaders decides who sees the messages of a new run, so that a channel doesn't learn of a cluster that its readers may not see.
// isUnnamed is true if the person named only a schedule or a host, and not its cluster. If the channel may not see that cluster, only the
// requester gets the answer of a read-only command. The messages of a change then go to the cluster's own channel.
func (e *Engine) chooseReaders(ctx context.Context, ask reply.Ask, r *runs.Run, isUnnamed bool) {
	r.Private = e.rules.AnswersPrivately(ask, r.Request, r.Effect)
	if r.OnGroup() {
		r.Private = e.rules.GroupAnswersPrivately(*r)
		return
	}
	if reply.ForAllClusters(r.Request) {
		r.Private = r.Private || e.rights.SeesMoreThan(ctx, ask.By, ask.Origin.Channel)
		return
	}

	mayRevealCluster := isUnnamed && ask.By.Source == runs.FromSlack
	if !mayRevealCluster || audience.OfChannel(e.cfg, ask.Origin.Channel).MaySee(r.Request.Cluster) {
		return
	}
	if policy.ReadOnly(*r) {
		r.Private = true
	} else {
		// Without an origin, the messages go to the cluster's channel.
		r.Origin = runs.Origin{}
	}
}

// mayNameHidden reports whether the answer to an @-mention of the bot may name a cluster that the channel's readers may not see. Such an
// answer must be private. An answer may cover all clusters that the person may see, unless it only says that a run started on chosen, the
// cluster that the person named.
func (e *Engine) mayNameHidden(ctx context.Context, ask reply.Ask, chosen string, answer reply.Answer) bool {
	isMention := ask.Origin.Thread != ""
	if !isMention || answer.Public {
		return false
	}

	_, hasChosen := e.cfg.Cluster(chosen)
	if hasChosen && answer.Run != "" {
		return false
	}
	return e.rights.SeesMoreThan(ctx, ask.By, ask.Origin.Channel)
}
