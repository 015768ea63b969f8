package housekeeping

import (
	"context"
	"errors"
	"time"

	"alsbot/internal/records/backupstore"
	"alsbot/internal/records/changelogstore"
	"alsbot/internal/runs"
	"alsbot/jobs/builtin"
	"alsbot/store"
)

const (
	keepAnswers = 24 * time.Hour
	keepSlots   = 20_000 // Each schedule keeps this many slots: two years of an hourly schedule.
	pruneAtOnce = 200
)

// lastPrune contains one row, at lastPruneKey: the last result of retentionTime.
var lastPrune = store.Bucket[time.Time]{Name: "house"}

const lastPruneKey = "old by"

// retentionTime returns the time from which retention measures age. That is now, but it advances by at most twice the time that has
// passed for alsbot since the last call. A clock that jumps a year ahead therefore can't make records expire early by more than an
// hour. After a long stop, the time catches up gradually.
func (hk *Housekeeper) retentionTime(ctx context.Context, now time.Time, passed time.Duration) (result time.Time, err error) {
	err = hk.st.Update(ctx, func(tx store.Tx) error {
		last, isStored, err := lastPrune.Get(tx, lastPruneKey)
		if err != nil {
			return err
		}
		if !isStored {
			if last, err = lastRequest(tx, now); err != nil {
				return err
			}
		}

		result = last.Add(2 * passed)
		if now.Before(result) {
			result = now
		}

		if isStored && !result.After(last) {
			return nil // A clock that is behind must not move the stored time back.
		}
		return lastPrune.Put(tx, lastPruneKey, result.UTC().Round(0))
	})

	return result, err
}

// lastRequest returns when the last run was requested, or now if there is no run.
func lastRequest(tx store.Tx, now time.Time) (at time.Time, err error) {
	at = now
	const allClusters = ""
	err = runs.LatestHeads(tx, allClusters, func(r runs.Run) bool {
		at = r.Asked
		return false
	})
	return at, err
}

// prune removes runs that ended longer ago than keep_runs, with their output, and then the store's other old records. The audit log is
// kept forever, and gets an entry for each run that is removed.
func (hk *Housekeeper) prune(ctx context.Context, now time.Time) error {
	limit := now.Add(-hk.cfg.Store.KeepRuns)
	for {
		old, err := hk.ledger.EndedBefore(ctx, limit, pruneAtOnce)
		if err != nil || len(old) == 0 {
			// The other records are pruned even if the old runs can't be listed.
			return errors.Join(err, hk.pruneRest(ctx, now, limit))
		}

		for _, r := range old {
			for _, s := range r.Steps {
				if err := hk.st.DeleteBlob(ctx, s.Blob); err != nil {
					return err
				}
			}
		}

		if err := hk.st.Update(ctx, func(tx store.Tx) error { return forgetRuns(tx, old) }); err != nil {
			return err
		}
	}
}

// forgetRuns removes runs from the store, with what this package recorded about them.
func forgetRuns(tx store.Tx, old []runs.Run) error {
	for _, r := range old {
		if err := remoteFilesOf.Delete(tx, r.ID); err != nil {
			return err
		}
		if err := rechecks.Delete(tx, r.ID); err != nil {
			return err
		}
	}
	return runs.Forget(tx, old)
}

// pruneRest removes the store's old records other than runs, a limited number in each call. These are answers to commands, records of
// backups, reasons for suppressed notifications, changelogs, and the past times of schedules. limit is the time before which runs are
// removed. Each kind has its own transaction, so that one failure doesn't stop the others.
func (hk *Housekeeper) pruneRest(ctx context.Context, now, limit time.Time) error {
	update := func(fn func(store.Tx) error) error { return hk.st.Update(ctx, fn) }
	errs := []error{
		update(func(tx store.Tx) error { return builtin.ForgetAnswers(tx, now.Add(-keepAnswers), 10*pruneAtOnce) }),
		update(func(tx store.Tx) error { return runs.ForgetBackups(tx, limit, pruneAtOnce) }),
		update(func(tx store.Tx) error { return forgetSuppressions(tx, pruneAtOnce) }),
		update(func(tx store.Tx) error { return changelogstore.Forget(tx, now) }),
	}
	for _, schedule := range hk.cfg.Schedules {
		errs = append(errs, update(func(tx store.Tx) error { return runs.ForgetSlots(tx, schedule.Key(), keepSlots, 10*pruneAtOnce) }))
	}

	return errors.Join(errs...)
}

// indexBackups renews the index of the backups' records. An earlier release may have changed the records, and keeps no index.
func (hk *Housekeeper) indexBackups(ctx context.Context) error {
	var errs []error // One cluster's failure doesn't stop the others.
	for _, c := range hk.cfg.Clusters {
		err := hk.st.Update(ctx, func(tx store.Tx) error { return backupstore.Index(tx, c.Name) })
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
