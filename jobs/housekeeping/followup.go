package housekeeping

import (
	"fmt"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/store"
)

// followUp is the EndHook that creates the runs which follow a verified backup.
func followUp(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error { return followup.Made(r).Create(tx, cfg) }
}

// kickFollowers wakes the engine for the runs that follow a run.
func (hk *Housekeeper) kickFollowers(r runs.Run) { followup.Made(&r).Kick(hk.engine.Kick) }

// reportFailedFollower posts in the cluster's channel that an automatic run after a backup, such as its copy, didn't succeed.
// Nobody watches its thread. If mentions is true, the message also mentions the people who are called after a failure.
func reportFailedFollower(tx store.Tx, r *runs.Run, mentions bool) error {
	if r.State == runs.Succeeded {
		return nil
	}

	row := runs.Outgoing{Kind: runs.PostChannel, Cluster: r.Request.Cluster,
		Text: fmt.Sprintf("`%s`, which alsbot started after run %s, didn't succeed (%s): %s. To see it, type `run %s`.", r.Brief(), r.After,
			r.State, strings.TrimSuffix(r.Why(), "."), r.ID)}
	if followup.IsCopy(*r) && r.State == runs.Failed {
		row.Text += " " + triesAgain
	}
	if mentions {
		row.Kind, row.Run = runs.PostFailure, r.ID
	}

	return runs.Post(tx, row)
}
