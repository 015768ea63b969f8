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
	// described has the digest of each record that is known to be in its location. The key is the place of the copy.
	described sync.Map
	// refused has the time at which a location has last refused to delete a copy, by the same key.
	refused sync.Map
}

// pruneCopies applies retention to the copies in each location. The rules are those for archives on nodes, but are applied
// separately, because a copy may be all that is left. It also removes unfinished copies that nobody has resumed for a week. To be
// safe from a wrong clock, it judges age by a time at most one day after the last result of retentionTime.
func (u *copyKeeper) pruneCopies(ctx context.Context, now time.Time) error {
	var by time.Time
	bad := u.st.View(ctx, func(tx store.Tx) error {
		last, ok, err := lastPrune.Get(tx, "old by")
		by = now
		if ok && now.After(last.AddDate(0, 0, 1)) {
			by = last.AddDate(0, 0, 1)
		}
		return err
	})

	if bad != nil {
		return bad
	}

	for _, c := range u.cfg.Clusters {
		bad = errors.Join(bad, u.noteExposed(ctx, c))
		for _, place := range c.Backup.Fetch {
			if err := u.pruneCopiesIn(ctx, c, place, now, by); err != nil {
				bad = errors.Join(bad, fmt.Errorf("%s: %w", place, err))
			}
		}
	}

	return bad
}

// pruneCopiesIn checks a cluster's copies in one location, and applies retention to them. It measures their age from the time by.
func (u *copyKeeper) pruneCopiesIn(ctx context.Context, c config.Cluster, where string, now, by time.Time) error {
	place, err := offsite.Open(u.cfg, where)
	if err != nil {
		return err
	}
	s := &census{cluster: c, place: place, now: now.UTC().Round(0), by: by}
	if err := u.st.View(ctx, func(tx store.Tx) (err error) {
		if s.known, err = copystore.Get(tx, c.Name, where); err == nil {
			s.backups, err = runs.BackupsWithCopies(tx, c.Name)
		}
		return err
	}); err != nil {
		return err
	}
	there, absent, err := u.probeCopies(ctx, c, where, recordedIn(where, s.backups), now)
	if err != nil {
		return err
	}
	s.there, s.absent = there, absent
	unmissed, err := u.settleAbsent(ctx, s)
	if err == nil { // The removals of the last pass must be on record before this pass replaces their list.
		err = u.forgetCopies(ctx, s, unmissed)
	}
	if err != nil {
		return err
	}

	// The reading comes first, so that retention keeps a sound copy in the place of a damaged one. Each step deserves its try.
	notRead := u.readWeekly(ctx, s)
	gone, err := u.removeOld(ctx, s)
	return errors.Join(notRead, err, u.forgetCopies(ctx, s, gone), u.checkReturned(ctx, s), u.describeCopies(ctx, c, place, s.backups),
		place.Tidy(ctx, now.Add(-partsStay)))
}

// checkReturned checks the missing copies that are there again, as after somebody has restored a version in the bucket.
func (u *copyKeeper) checkReturned(ctx context.Context, s *census) error {
	for _, b := range s.there {
		was := b.Copies[0]
		if was.Seen != backups.Missing {
			continue
		}

		seen := ""
		if err := s.place.Check(ctx, path.Base(was.Place), was); errors.Is(err, copies.ErrOther) {
			seen = backups.Altered
		} else if err != nil {
			return err
		}

		if err := u.st.Update(ctx, func(tx store.Tx) error {
			return runs.UpdateBackups(tx, s.cluster.Name, func(b runs.Backup) (runs.Backup, bool) {
				i := slices.IndexFunc(b.Copies, func(c backups.Copy) bool { return c.Place == was.Place && c.Seen == backups.Missing })
				if i >= 0 {
					b.Copies[i].Seen, b.Copies[i].SeenAt = seen, s.now
				}
				return b, i >= 0
			})
		}); err != nil {
			return err
		}
	}

	return nil
}

// recordedIn returns the copies that some backups have in one location. Each is described as a backup, so that retention can judge it.
func recordedIn(where string, list []runs.Backup) (all []runs.Backup) {
	for _, b := range list {
		i := slices.IndexFunc(b.Copies, func(c backups.Copy) bool { _, in := copies.In(where, c.Place); return in })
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
		all = append(all, b)
	}

	return all
}

// probeCopies returns the recorded copies that exist in a location, and those that are absent. It records other changes, and
// posts them in the cluster's channel. An error means that the location is unreachable, so nothing is known about its copies.
func (u *copyKeeper) probeCopies(ctx context.Context, c config.Cluster, where string, recorded []runs.Backup,
	now time.Time) (there, absent []runs.Backup, unreachableErr error) {
	var all []backups.Copy
	for _, b := range recorded {
		all = append(all, b.Copies[0])
	}

	var news []runs.Backup
	message := ""
	for i, was := range all {
		found := backups.Copy{Place: was.Place, Away: now}
		probeErr := unreachableErr
		if unreachableErr == nil {
			found, probeErr = copies.Probe(ctx, u.cfg, was, all)
		}

		if ctx.Err() != nil {
			return nil, nil, ctx.Err()
		}

		// A copy that was stored on another alsbot host says nothing about this location. After any other error, the remaining copies
		// aren't probed.
		if probeErr != nil && copies.Elsewhere(was) == nil {
			unreachableErr = probeErr
		}

		switch {
		case found.Seen == backups.Missing:
			absent = append(absent, recorded[i])
			continue
		case found.Seen == backups.Present:
			there = append(there, recorded[i])
			// Away is set if the copy was out of reach. Only its return is news.
			if was.Away.IsZero() || !u.opens(ctx, c, was) {
				continue
			}
		case !was.Good() || probeErr != nil && !was.Away.IsZero(): // The problem is already on record.
			continue
		case probeErr != nil:
			message = fmt.Sprintf("alsbot can't reach the copies in %s: %s", where, strings.TrimSuffix(probeErr.Error(), "."))
		default:
			message = fmt.Sprintf("%s isn't the copy of backup %s any more: its size has changed", was.Place, recorded[i].Run)
		}

		news = append(news, runs.Backup{Run: recorded[i].Run, Copies: []backups.Copy{found}})
	}

	away := ""
	if unreachableErr != nil {
		away = where
	}
	return there, absent, errors.Join(unreachableErr, u.postAboutCopies(ctx, c, news, message, away, now))
}

// opens reports whether alsbot can open a copy. An encrypted copy can't be opened without its key.
func (u *copyKeeper) opens(ctx context.Context, c config.Cluster, one backups.Copy) bool {
	f, err := copies.Open(ctx, u.cfg, c, one, 0)
	if err == nil {
		_ = f.Close() // Nothing was read, so the error doesn't matter.
	}
	return err == nil
}

// postAboutCopies records news of a cluster's copies, and posts what is said of them. away is the location if it is unreachable, which is
// announced only once.
func (u *copyKeeper) postAboutCopies(ctx context.Context, c config.Cluster, news []runs.Backup, said, away string, now time.Time) error {
	if news == nil {
		return nil
	}

	return u.st.Update(ctx, func(tx store.Tx) error {
		if err := runs.RecordBackupReadings(tx, c.Name, news, now); err != nil || said == "" {
			return err
		}
		if away != "" {
			const isReported = false
			return raiseCopyAlert(tx, u.cfg, c, said, isReported)
		}
		text := fmt.Sprintf("Backups of @%s: %s. To see them, type `backups @%s`.", c.Name, said, c.Name)
		return postInChannel(tx, u.cfg, c, runs.Outgoing{Text: text})
	})
}

// readSuccessor verifies the copy in favour of which retention removes older copies. It returns an error if the content has
// changed.
func (u *copyKeeper) readSuccessor(ctx context.Context, c config.Cluster, place copies.Storage, b runs.Backup, now time.Time) error {
	err := place.Check(ctx, path.Base(b.Path), b.Copies[0])
	if !errors.Is(err, copies.ErrOther) {
		return err
	}
	return errors.Join(fmt.Errorf("%w. Retention removes no copies now", err),
		u.postAboutCopies(ctx, c, []runs.Backup{{Run: b.Run, Copies: []backups.Copy{{Place: b.Path, Seen: backups.Damaged, SeenAt: now}}}},
			b.Path+" isn't the copy of backup "+b.Run+" any more: its content has changed", "", now))
}

// removeCopy removes a copy if it is still the file that alsbot wrote, and records that in the audit log. A copy that its bucket
// has locked stays for now.
func (u *copyKeeper) removeCopy(ctx context.Context, place copies.Storage, cluster string, b runs.Backup) (gone bool, err error) {
	err = place.Remove(ctx, path.Base(b.Path), b.Copies[0])
	if locked, ok := errors.AsType[*copies.LockedError](err); ok {
		if u.logged.changed(b.Path, locked.Error()) {
			u.log.Info("retention leaves a copy for now", "run", b.Run, "reason", locked.Error())
		}
		return false, nil
	}
	if err != nil {
		return false, err
	}

	u.log.Info("retention has removed a copy", "run", b.Run, "file", b.Path)
	return true, u.st.Update(ctx, func(tx store.Tx) error {
		return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: "copy removed", Run: b.Run, Cluster: cluster,
			Detail: "retention: " + b.Path})
	})
}

// forgetCopies records that these copies are gone, and removes their records from the location.
func (u *copyKeeper) forgetCopies(ctx context.Context, s *census, gone []string) error {
	if len(gone) == 0 {
		return nil
	}

	for _, file := range gone {
		if err := s.place.Forget(ctx, path.Base(file)); ctx.Err() != nil {
			return ctx.Err()
		} else if err != nil {
			u.log.Error("removing the record of a copy", "file", file, "error", err)
		}
		u.described.Delete(file)
		u.refused.Delete(file)
	}

	return u.st.Update(ctx, func(tx store.Tx) error {
		return runs.UpdateBackups(tx, s.cluster.Name, func(b runs.Backup) (runs.Backup, bool) {
			before := len(b.Copies)
			b.Copies = slices.DeleteFunc(b.Copies, func(c backups.Copy) bool { return slices.Contains(gone, c.Place) })
			return b, len(b.Copies) < before
		})
	})
}
