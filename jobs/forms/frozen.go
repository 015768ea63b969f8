package forms

import (
	"errors"

	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// Frozen returns the gate's clause about the freeze in which a run would start. It returns "" if no freeze stops the run.
func (b *Builder) Frozen(tx store.Tx, r runs.Run) (string, error) {
	ans, err := b.Queues.Forecast(tx, r)
	if err != nil || ans.Rule != gate.NotFrozen {
		return "", err
	}
	return ans.Why, nil
}

// markForbidden finds the commands of Home's buttons that a freeze would refuse.
func (b *Builder) markForbidden(tx store.Tx, by runs.Principal, h *reply.Home) (err error) {
	h.Forbidden = map[string]bool{}
	mark := func(command, cluster string) {
		catalogue := policy.CommandsOn(b.Config, b.Commands, cluster)
		req, bad := grammar.Parse(command, catalogue)
		op, known := catalogue.Find(req.Operation)
		if bad != nil || !known || op.Builtin || cluster == "" || req.Has(model.FlagAt) {
			return
		}

		req.Cluster = cluster
		why, unread := b.Frozen(tx, runs.Run{By: by, Request: req, Effect: op.Effect(req), State: runs.Planned})
		err = errors.Join(err, unread)
		if why != "" {
			h.Forbidden[command] = true
		}
	}

	for _, c := range h.Clusters {
		mark(string(c.BackUp()), c.Name)
	}

	for _, s := range h.Schedules {
		mark(s.Command, s.Cluster)
	}

	for _, r := range h.Mine {
		mark(r.Text, r.Request.Cluster)
	}

	return err
}
