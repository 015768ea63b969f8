package jobs

import (
	"context"
	"fmt"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/config"
	"alsbot/jobs/reply"
	"alsbot/runs"
	"alsbot/store"
)

// answersPrivately reports whether only the person who typed a read, in Slack or on
// the command line, sees what it finds.
func (p policy) answersPrivately(a reply.Ask, req als.Request, effect als.Effect) bool {
	person := a.By.Source == runs.FromSlack || a.By.Source == runs.FromLocal
	if effect != als.Read && !req.Dry || !person || a.Origin.Thread != "" { // a mention is answered in its thread
		return false
	}
	return slices.ContainsFunc(p.cfg.Clusters, func(c config.Cluster) bool {
		return (req.Cluster == "" || c.Name == req.Cluster) && c.Reads == config.ReadsPrivate
	})
}

// Visible returns a run, and its approval, to a person who may see its cluster. For
// others there is no such run.
func (e *Engine) Visible(ctx context.Context, by runs.Principal, id string) (runs.Run, *runs.Approval, error) {
	return e.builtins.visibleRun(ctx, by, id)
}

// Share shows the result of a private read in the channel where it was requested.
func (e *Engine) Share(ctx context.Context, id string, by runs.Principal) (reply.Answer, error) {
	r, _, err := e.builtins.visibleRun(ctx, by, id)
	if err != nil {
		return reply.Refused(err)
	}
	if !e.rights.samePerson(by, r.By) {
		return reply.Answer{Bad: true, Text: fmt.Sprintf("Nothing was shared: only %s, who requested run %s, can share it.", r.By.Name(), id)}, nil
	}
	_, err = e.ledger.Transition(ctx, id, by, func(tx store.Tx, r *runs.Run) error {
		if !r.Private || r.Shared != nil {
			return runs.ErrUnchanged
		}
		r.Shared = &runs.Decision{By: by, At: time.Now().UTC().Round(0)}
		return runs.Tell(tx, runs.Outgoing{Kind: runs.TellRun, Run: id})
	})
	return reply.Answer{}, err
}
