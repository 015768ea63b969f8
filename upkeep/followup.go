package upkeep

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/backups"
	"alsbot/config"
	"alsbot/runs"
	"alsbot/store"
)

// followUp creates what the config wants after a verified export: the archive
// is fetched, and what retention does not keep is removed. Each is a run of
// its own, shown in the export's thread.
func followUp(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		made := runs.NewBackups(r)
		if len(made) == 0 || r.After != "" { // what follows a run has no followers
			return nil
		}
		c, _ := cfg.Cluster(r.Request.Cluster)
		archives, err := runs.Backups(tx, c.Name)
		if err != nil {
			return err
		}
		for _, id := range made {
			if len(c.Backup.Fetch) > 0 {
				err = errors.Join(err, runs.Create(tx, follower(r, "backups fetch", id)))
			}
		}
		if backups.Prunable(backups.Keep(c.Backup.Keep), archives, time.Now()) {
			err = errors.Join(err, runs.Create(tx, follower(r, "backups prune")))
		}
		return err
	}
}

func follower(r *runs.Run, operation string, args ...string) *runs.Run {
	req := als.Request{Operation: operation, Args: args, Cluster: r.Request.Cluster}
	op, _ := als.Operations.Find(operation)
	return &runs.Run{
		ID: followerID(r, operation, args...), Text: als.Command(req), Request: req, Effect: op.Effect(req), By: runs.System, State: runs.Planned,
		Asked: time.Now().UTC().Round(0), After: r.ID, Origin: runs.Origin{Channel: r.Origin.Channel, Thread: r.Origin.Thread},
	}
}

func followerID(r *runs.Run, operation string, args ...string) string {
	key := r.ID + "/" + operation
	if len(args) > 0 && args[0] != r.ID {
		key += "/" + args[0]
	}
	return runs.NewID(key)
}

// kickFollowers has the runs driven that follow a run.
func (u *Upkeep) kickFollowers(r runs.Run) {
	if r.After != "" {
		return
	}
	for _, id := range runs.NewBackups(&r) {
		u.engine.Kick(followerID(&r, "backups prune"))
		u.engine.Kick(followerID(&r, "backups fetch", id))
	}
}

// reportFailedFollower says in the cluster's channel that a follower did not
// work: nobody watches the thread in which it is shown.
func reportFailedFollower(tx store.Tx, r *runs.Run) error {
	if r.After == "" || r.State == runs.Succeeded {
		return nil
	}
	return runs.Tell(tx, runs.Outgoing{Kind: runs.TellChannel, Cluster: r.Request.Cluster,
		Text: fmt.Sprintf("`%s`, which alsbot started after run %s, didn't succeed (%s): %s. To see it, type `run %s`.", r.Brief(), r.After,
			r.State, strings.TrimSuffix(r.Why(), "."), r.ID)})
}
