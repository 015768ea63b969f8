package upkeep

import (
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/config"
	"alsbot/internal/present/announce"
	"alsbot/internal/present/series"
	"alsbot/internal/snapshots"
	"alsbot/internal/text/prose"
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
	return errors.Join(err, u.watchSnapshots(ctx))
}

// snapshotsTold holds one row while the snapshots are in trouble: when the channels were last told.
var snapshotsTold = store.Bucket[time.Time]{Name: "snapshots.told"}

// watchSnapshots posts that the snapshots are in trouble, and that the trouble has ended. Without a daily report, it posts once a day.
func (u *Upkeep) watchSnapshots(ctx context.Context) error {
	return u.st.Update(ctx, func(tx store.Tx) error {
		now := time.Now().UTC().Round(0)
		standing, err := series.ReadSnapshots(tx, u.cfg, now)
		told, isKnown, unread := snapshotsTold.Get(tx, "at")
		isReported := isKnown && slices.ContainsFunc(u.cfg.Clusters, func(c config.Cluster) bool {
			reported, unknown := u.inDaily(tx, c.Name)
			return reported && unknown == nil
		})
		switch trouble := standing.Trouble(); {
		case err != nil || unread != nil:
			return errors.Join(err, unread)
		case trouble != "" && !isReported && !lately(told, now):
			text := "alsbot itself: " + trouble + ". When that is fixed, run `alsbot snapshot` on the alsbot host."
			return errors.Join(snapshotsTold.Put(tx, "at", now), u.tellOfSnapshots(tx, "⚠️ ", text, false))
		case trouble == "" && isKnown && standing.Newest() != nil:
			text := "Solved: alsbot's store has a snapshot again, " + standing.Words() + "."
			return errors.Join(snapshotsTold.Delete(tx, "at"), u.tellOfSnapshots(tx, "✅ ", text, true))
		case trouble == "" && isKnown: // The config wants no snapshots any more.
			return snapshotsTold.Delete(tx, "at")
		}
		return nil
	})
}

// tellOfSnapshots posts a text in all channels, and sends it to the notify targets that hear of overdue backups.
func (u *Upkeep) tellOfSnapshots(tx store.Tx, icon, text string, solved bool) error {
	var targets []string
	for _, c := range u.cfg.Clusters {
		targets = append(targets, u.cfg.Notified(config.OnOverdue, c.Name)...)
	}
	return errors.Join(announce.Everywhere(tx, u.cfg, runs.Outgoing{Text: icon + text, Solved: solved}),
		runs.Notify(tx, runs.Notification{Text: text}, prose.Unique(targets)...))
}
