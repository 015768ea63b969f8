package jobs

import (
	"context"

	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
)

// This file keeps hidden clusters out of the channel in which a command was typed.

// chooseReaders decides who sees the messages of a new run. isUnnamed is true if the person has named only a schedule or a host, and
// not its cluster. A change of a hidden cluster then goes to that cluster's own channel.
func (e *Engine) chooseReaders(ctx context.Context, ask reply.Ask, r *runs.Run, isUnnamed bool) {
	r.Private = e.rules.AnswersPrivately(ask, r.Request, r.Effect)
	switch {
	case r.OnGroup():
		r.Private = e.rules.GroupAnswersPrivately(*r)
	case reply.ForAllClusters(r.Request):
		r.Private = r.Private || e.rights.SeesMoreThan(ctx, ask.By, ask.Origin.Channel)
	case !isUnnamed, ask.By.Source != runs.FromSlack, audience.OfChannel(e.cfg, ask.Origin.Channel).MaySee(r.Request.Cluster):
	case policy.ReadOnly(*r):
		r.Private = true
	default:
		r.Origin = runs.Origin{}
	}
}

// mayNameHidden reports whether the answer to a mention may name a cluster that is hidden in its channel. Unless it only says that a
// run on one cluster has started, it may cover all that the person may see.
func (e *Engine) mayNameHidden(ctx context.Context, ask reply.Ask, chosen string, answer reply.Answer) bool {
	_, hasChosen := e.cfg.Cluster(chosen)
	hasStartedThere := hasChosen && answer.Run != ""
	isMention := ask.Origin.Thread != ""
	return isMention && !answer.Public && !hasStartedThere && e.rights.SeesMoreThan(ctx, ask.By, ask.Origin.Channel)
}
