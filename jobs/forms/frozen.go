package forms

import (
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// Frozen returns a clause such as "@prod is frozen until …" if a freeze of changes would keep a run from starting, and otherwise "".
func (b *Builder) Frozen(tx store.Tx, r runs.Run) (string, error) {
	ans, err := b.Queues.Forecast(tx, r)
	// NotFrozen is the rule that refuses a start during a freeze.
	if err != nil || ans.Rule != gate.NotFrozen {
		return "", err
	}
	return ans.Why, nil
}

// markForbidden fills home.Forbidden with the commands of those buttons on Slack's Home tab that a freeze of changes would refuse.
func (b *Builder) markForbidden(tx store.Tx, by runs.Principal, home *reply.Home) error {
	type button struct{ command, cluster string }
	var buttons []button
	for _, cluster := range home.Clusters {
		buttons = append(buttons, button{string(cluster.BackUp()), cluster.Name})
	}
	for _, sched := range home.Schedules {
		buttons = append(buttons, button{sched.Command, sched.Cluster})
	}
	for _, r := range home.Mine {
		buttons = append(buttons, button{r.Text, r.Request.Cluster})
	}

	home.Forbidden = map[string]bool{}
	for _, btn := range buttons {
		isForbidden, err := b.freezeRefuses(tx, by, btn.command, btn.cluster)
		if err != nil {
			return err
		}
		if isForbidden {
			home.Forbidden[btn.command] = true
		}
	}
	return nil
}

// freezeRefuses reports whether a freeze would refuse a person's command on a cluster now. It is false for a command that is invalid or
// built in, that has no cluster, or that starts at a time of its own.
func (b *Builder) freezeRefuses(tx store.Tx, by runs.Principal, command, cluster string) (bool, error) {
	catalogue := policy.CommandsOn(b.Config, b.Commands, cluster)
	req, parseErr := grammar.Parse(command, catalogue)
	op, isKnown := catalogue.Find(req.Operation)
	becomesRun := parseErr == nil && isKnown && !op.Builtin
	if !becomesRun || cluster == "" || req.Has(model.FlagAt) {
		return false, nil
	}

	req.Cluster = cluster
	why, err := b.Frozen(tx, runs.Run{By: by, Request: req, Effect: op.Effect(req), State: runs.Planned})
	return why != "", err
}
