package upkeep

import (
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/config"
	"alsbot/internal/present/alert"
	"alsbot/internal/present/problem"
	"alsbot/internal/present/series"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/snapshots"
	"alsbot/runs"
	"alsbot/store"
)

// takeSnapshots writes a snapshot of the store to each location whose last one is a day old, or has failed.
func (u *Upkeep) takeSnapshots(ctx context.Context) error {
	var due []string
	err := u.st.View(ctx, func(tx store.Tx) (err error) {
		due, err = snapshots.Due(tx, u.cfg, time.Now())
		return err
	})
	if err != nil || len(due) == 0 {
		return err
	}
	taken, err := snapshots.Take(ctx, u.cfg, u.st, runs.System, due)
	for _, warning := range taken.Warnings {
		u.log.Warn("removing old snapshots", "reason", warning)
	}
	return errors.Join(err, u.followOwn(ctx))
}

// snapshotsTold holds one row while the snapshots are in trouble: when the webhooks were last told.
var snapshotsTold = store.Bucket[time.Time]{Name: "snapshots.told"}

// watchSnapshots sends the webhooks that hear of overdue backups the beginning and the end of trouble with the snapshots. Without a
// daily report, it repeats that once a day. own has the problems of alsbot itself.
func (u *Upkeep) watchSnapshots(tx store.Tx, own problem.List) error {
	now := time.Now().UTC().Round(0)
	standing, err := series.ReadSnapshots(tx, u.cfg, now)
	told, isKnown, unread := snapshotsTold.Get(tx, "at")
	if err = errors.Join(err, unread); err == nil {
		err = adoptSnapshotsOnce(tx, u.cfg, own.Facts, told)
	}
	isReported := isKnown && slices.ContainsFunc(u.cfg.Clusters, func(c config.Cluster) bool {
		reported, unknown := u.inDaily(tx, c.Name)
		return reported && unknown == nil
	})
	send := func(text string) error {
		return runs.Notify(tx, runs.Notification{Text: text}, alert.Webhooks(u.cfg, config.OnOverdue, problemstore.Itself)...)
	}
	switch trouble := standing.Trouble(); {
	case err != nil:
		return err
	case trouble != "" && !isReported && !lately(told, now):
		return errors.Join(snapshotsTold.Put(tx, "at", now),
			send("alsbot itself: "+trouble+". When that is fixed, run `alsbot snapshot` on the alsbot host."))
	case trouble == "" && isKnown && standing.Newest() != nil:
		return errors.Join(snapshotsTold.Delete(tx, "at"), send("Solved: alsbot's store has a snapshot again, "+standing.Words()+"."))
	case trouble == "" && isKnown: // The config wants no snapshots any more.
		return snapshotsTold.Delete(tx, "at")
	}
	return nil
}
