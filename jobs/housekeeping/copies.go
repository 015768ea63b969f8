package housekeeping

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/copystore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// partsStay is how long an unfinished copy waits to be resumed.
const partsStay = 7 * 24 * time.Hour

// copyKeeper checks the copies of archives, and applies retention to them.
type copyKeeper struct {
	cfg    *config.Config
	st     store.Store
	log    *slog.Logger
	logged *logOnce
	// described contains the digest of each record that is known to be in its location. The key is the place of the copy.
	described sync.Map
	// refused contains the time at which a location last refused to delete a copy, by the same key.
	refused sync.Map
}

// pruneCopies applies retention to the copies of backups in each second location, such as a directory or an S3 bucket. The rules are
// those for the archives on the nodes, but are applied separately, because a copy may be all that is left.
// It also removes unfinished copies that nobody resumed for a week.
func (k *copyKeeper) pruneCopies(ctx context.Context, now time.Time) error {
	retentionTime, err := k.retentionTime(ctx, now)
	if err != nil {
		return err
	}

	var errs []error // The failure of one cluster or location doesn't stop the others.
	for _, c := range k.cfg.Clusters {
		errs = append(errs, k.noteHostsWithCopiesOnDataDisk(ctx, c))
		for _, where := range c.Backup.Fetch {
			if err := k.pruneCopiesIn(ctx, c, where, now, retentionTime); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", where, err))
			}
		}
	}

	return errors.Join(errs...)
}

// retentionTime returns the time from which retention measures the age of backup copies. That is now, but at most one day after the time
// that the last pruning of the store used. So a clock that jumps ahead can't make copies expire.
func (k *copyKeeper) retentionTime(ctx context.Context, now time.Time) (time.Time, error) {
	var last time.Time
	var isStored bool
	err := k.st.View(ctx, func(tx store.Tx) (err error) {
		last, isStored, err = lastPrune.Get(tx, lastPruneKey)
		return err
	})
	if err != nil {
		return time.Time{}, err
	}

	if latest := last.AddDate(0, 0, 1); isStored && now.After(latest) {
		return latest, nil
	}
	return now, nil
}

// pruneCopiesIn checks the copies of a cluster's backups in one location, such as an S3 bucket, and applies retention to them.
// It records the copies that vanished, are damaged or came back. It measures their age from retentionTime.
func (k *copyKeeper) pruneCopiesIn(ctx context.Context, c config.Cluster, where string, now, retentionTime time.Time) error {
	location, err := offsite.Open(k.cfg, where)
	if err != nil {
		return err
	}

	check := &locationCheck{cluster: c, location: location, now: now.UTC().Round(0), retentionTime: retentionTime}
	err = k.st.View(ctx, func(tx store.Tx) (err error) {
		if check.record, err = copystore.Get(tx, c.Name, where); err != nil {
			return err
		}
		check.backups, err = runs.BackupsWithCopies(tx, c.Name)
		return err
	})
	if err != nil {
		return err
	}

	check.present, check.absent, err = k.probeCopies(ctx, c, where, copiesInLocation(where, check.backups), now)
	if err != nil {
		return err
	}

	// The copies that the last call removed must be forgotten before removeOld replaces their list, or they would look like losses.
	unneeded, err := k.settleAbsent(ctx, check)
	if err != nil {
		return err
	}
	if err := k.forgetCopies(ctx, check, unneeded); err != nil {
		return err
	}

	// The remaining steps are independent, so each gets its try. The copies are read back first, so that retention keeps a sound copy in
	// the place of a damaged one.
	readErr := k.readWeekly(ctx, check)
	removed, removeErr := k.removeOld(ctx, check)
	return errors.Join(
		readErr,
		removeErr,
		k.forgetCopies(ctx, check, removed),
		k.checkReturned(ctx, check),
		k.describeCopies(ctx, c, location, check.backups),
		location.Tidy(ctx, now.Add(-partsStay)),
	)
}

// checkReturned verifies the backup copies that are recorded as missing but are present again, as after somebody restored a version in
// the bucket. It records each as no longer missing, or as altered if it is another file.
func (k *copyKeeper) checkReturned(ctx context.Context, check *locationCheck) error {
	for _, backup := range check.present {
		returned := backup.Copies[0]
		if returned.Seen != backups.Missing {
			continue
		}

		// An empty state means that nothing is known to be wrong with the copy.
		seen := ""
		if err := check.location.Check(ctx, path.Base(returned.Place), returned); errors.Is(err, copies.ErrOther) {
			seen = backups.Altered
		} else if err != nil {
			return err
		}

		isReturnedCopy := func(c backups.Copy) bool { return c.Place == returned.Place && c.Seen == backups.Missing }
		markSeen := func(b runs.Backup) (_ runs.Backup, changed bool) {
			i := slices.IndexFunc(b.Copies, isReturnedCopy)
			if i < 0 {
				return b, false
			}
			b.Copies[i].Seen, b.Copies[i].SeenAt = seen, check.now
			return b, true
		}
		if err := k.st.Update(ctx, func(tx store.Tx) error { return runs.UpdateBackups(tx, check.cluster.Name, markSeen) }); err != nil {
			return err
		}
	}

	return nil
}

// copiesInLocation returns the copies that some backups have in one location, such as an S3 bucket. Each is described as a backup, so that
// retention can judge it: the path, size and state are those of the copy, and Copies contains only that copy.
func copiesInLocation(where string, records []runs.Backup) (recorded []runs.Backup) {
	isInLocation := func(c backups.Copy) bool {
		_, isIn := copies.In(where, c.Place)
		return isIn
	}

	for _, b := range records {
		i := slices.IndexFunc(b.Copies, isInLocation)
		if i < 0 {
			continue
		}

		c := b.Copies[i]
		// A node can lose an archive with a name that a person chose at any time, so retention keeps its copies too.
		b.Named = b.NamedByPerson()

		// The copy is judged by its own state, whatever became of the archive on the node.
		b.Path = c.Place
		b.Size = c.Size
		b.SHA256 = c.SHA256
		b.Seen = c.Seen
		b.Copies = []backups.Copy{c}
		recorded = append(recorded, b)
	}

	return recorded
}

// probeCopies looks for the recorded backup copies in a location, and divides them into those that are present and those that are absent.
// Each element of recorded describes one copy, which is its Copies[0]. probeCopies records other changes, such as a wrong size, and posts
// them in the cluster's channel. An error means that the location is unreachable, so nothing is known about its copies.
func (k *copyKeeper) probeCopies(ctx context.Context, c config.Cluster, where string, recorded []runs.Backup,
	now time.Time) (present, absent []runs.Backup, unreachableErr error) {
	var recordedCopies []backups.Copy
	for _, b := range recorded {
		recordedCopies = append(recordedCopies, b.Copies[0])
	}

	var readings []runs.Backup
	message := ""
	for i, before := range recordedCopies {
		// Place is the copy's path, and Away is the time since which it can't be reached.
		found := backups.Copy{Place: before.Place, Away: now}
		probeErr := unreachableErr
		if unreachableErr == nil {
			found, probeErr = copies.Probe(ctx, k.cfg, before, recordedCopies)
		}

		if ctx.Err() != nil {
			return nil, nil, ctx.Err()
		}

		// A copy that was stored on another alsbot host says nothing about this location. After any other error, the remaining copies
		// aren't probed.
		if probeErr != nil && copies.Elsewhere(before) == nil {
			unreachableErr = probeErr
		}

		failureIsOnRecord := probeErr != nil && !before.Away.IsZero()
		switch {
		case found.Seen == backups.Missing:
			absent = append(absent, recorded[i])
			continue
		case found.Seen == backups.Present:
			present = append(present, recorded[i])
			// Away is set if the copy was out of reach. Only its return has to be recorded.
			if before.Away.IsZero() || !k.canOpen(ctx, c, before) {
				continue
			}
		case !before.Good() || failureIsOnRecord: // The problem is already on record.
			continue
		case probeErr != nil:
			message = fmt.Sprintf("alsbot can't reach the copies in %s: %s", where, strings.TrimSuffix(probeErr.Error(), "."))
		default:
			message = fmt.Sprintf("%s isn't the copy of backup %s any more: its size has changed", before.Place, recorded[i].Run)
		}

		readings = append(readings, runs.Backup{Run: recorded[i].Run, Copies: []backups.Copy{found}})
	}

	unreachableLocation := ""
	if unreachableErr != nil {
		unreachableLocation = where
	}

	// The findings are recorded even if the location is unreachable, because that is one of them.
	postErr := k.postAboutCopies(ctx, c, readings, message, unreachableLocation, now)
	return present, absent, errors.Join(unreachableErr, postErr)
}

// canOpen reports whether alsbot can open a copy. An encrypted copy can't be opened without its key.
func (k *copyKeeper) canOpen(ctx context.Context, c config.Cluster, backupCopy backups.Copy) bool {
	f, err := copies.Open(ctx, k.cfg, c, backupCopy, 0)
	if err == nil {
		_ = f.Close() // Nothing was read, so the error doesn't matter.
	}
	return err == nil
}

// postAboutCopies records what a check found out about a cluster's backup copies, given in readings, and posts the message unless it is "".
// If the message is about an unreachable location, unreachableLocation names it. The message then opens an alert, so that it is
// announced only once.
func (k *copyKeeper) postAboutCopies(ctx context.Context, c config.Cluster, readings []runs.Backup, message, unreachableLocation string,
	now time.Time) error {
	if readings == nil {
		return nil
	}

	return k.st.Update(ctx, func(tx store.Tx) error {
		if err := runs.RecordBackupReadings(tx, c.Name, readings, now); err != nil {
			return err
		}
		if message == "" {
			return nil
		}

		if unreachableLocation != "" {
			const isReported = false
			return raiseCopyAlert(tx, k.cfg, c, message, isReported)
		}
		text := fmt.Sprintf("Backups of @%s: %s. To see them, type `backups @%s`.", c.Name, message, c.Name)
		return postInChannel(tx, k.cfg, c, runs.Outgoing{Text: text})
	})
}

// verifySuccessor verifies the backup copy that retention keeps in the place of older copies, before those are removed.
// If its content changed, verifySuccessor records and posts that, and returns an error.
func (k *copyKeeper) verifySuccessor(ctx context.Context, c config.Cluster, location copies.Storage, b runs.Backup, now time.Time) error {
	err := location.Check(ctx, path.Base(b.Path), b.Copies[0])
	if !errors.Is(err, copies.ErrOther) {
		return err
	}

	const noUnreachableLocation = ""
	damaged := runs.Backup{Run: b.Run, Copies: []backups.Copy{{Place: b.Path, Seen: backups.Damaged, SeenAt: now}}}
	message := b.Path + " isn't the copy of backup " + b.Run + " any more: its content has changed"
	postErr := k.postAboutCopies(ctx, c, []runs.Backup{damaged}, message, noUnreachableLocation, now)
	return errors.Join(fmt.Errorf("%w. Retention removes no copies now", err), postErr)
}

// removeCopy removes a copy if it is still the file that alsbot wrote, and records that in the audit log. A copy that its bucket
// has locked stays for now.
func (k *copyKeeper) removeCopy(ctx context.Context, location copies.Storage, cluster string, b runs.Backup) (gone bool, err error) {
	err = location.Remove(ctx, path.Base(b.Path), b.Copies[0])
	if locked, ok := errors.AsType[*copies.LockedError](err); ok {
		if k.logged.changed(b.Path, locked.Error()) {
			k.log.Info("retention leaves a copy for now", "run", b.Run, "reason", locked.Error())
		}
		return false, nil
	}
	if err != nil {
		return false, err
	}

	k.log.Info("retention has removed a copy", "run", b.Run, "file", b.Path)
	return true, k.st.Update(ctx, func(tx store.Tx) error {
		return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: "copy removed", Run: b.Run, Cluster: cluster,
			Detail: "retention: " + b.Path})
	})
}

// forgetCopies records that the backup copies at the paths in gone no longer exist. It also removes the file that describes each copy
// from the location.
func (k *copyKeeper) forgetCopies(ctx context.Context, check *locationCheck, gone []string) error {
	if len(gone) == 0 {
		return nil
	}

	for _, file := range gone {
		err := check.location.Forget(ctx, path.Base(file))
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			k.log.Error("removing the record of a copy", "file", file, "error", err)
		}

		k.described.Delete(file)
		k.refused.Delete(file)
	}

	return k.st.Update(ctx, func(tx store.Tx) error {
		return runs.UpdateBackups(tx, check.cluster.Name, func(b runs.Backup) (runs.Backup, bool) {
			before := len(b.Copies)
			b.Copies = slices.DeleteFunc(b.Copies, func(c backups.Copy) bool { return slices.Contains(gone, c.Place) })
			return b, len(b.Copies) < before
		})
	})
}
