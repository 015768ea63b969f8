package housekeeping

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"alsbot/internal/backup/copies"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/copystore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file reads copies back. A file server can damage a copy and keep its size, which the hourly check doesn't see.

// readEvery is the time between two readings of a location. It is a little less than a week, because the check comes only each hour.
const readEvery = 7*24*time.Hour - 2*time.Hour

// readWeekly reads backup copies back from their location once a week, to find damage, and posts what it finds. It reads the newest copy
// of each series, such as the backups of one database. The first week begins with the location's first copy.
func (k *copyKeeper) readWeekly(ctx context.Context, check *locationCheck) error {
	isFirst := check.record.Read.IsZero()
	isDue := isFirst || check.now.Sub(check.record.Read).Abs() >= readEvery
	if !isDue || len(check.present) == 0 {
		return nil
	}

	if !isFirst {
		// What was found before an error is recorded too.
		const noUnreachableLocation = ""
		readings, readErr := readNewest(ctx, check)
		postErr := k.postAboutCopies(ctx, check.cluster, readings, damageAlert(check, readings), noUnreachableLocation, check.now)
		if err := errors.Join(readErr, postErr); err != nil {
			return err
		}
	}

	check.record.Read = check.now
	return k.st.Update(ctx, check.saveRecord)
}

// saveRecord stores the location's record.
func (check *locationCheck) saveRecord(tx store.Tx) error {
	return copystore.Put(tx, check.cluster.Name, check.location.Where, check.record)
}

// readNewest reads backup copies back from a location, and returns whether each was sound or damaged. For each series, such as the
// backups of one database, it goes from the newest copy back to the first sound one. It also marks the copies in check.present.
// With an error, it returns what it found before.
func readNewest(ctx context.Context, check *locationCheck) (readings []runs.Backup, err error) {
	hasSoundCopy := map[string]bool{}
	for i, b := range slices.Backward(check.present) {
		backupCopy := b.Copies[0]
		if hasSoundCopy[b.Series()] || !backupCopy.Good() {
			continue
		}

		seen := backups.Sound
		switch err := copies.Compare(ctx, check.location, path.Base(backupCopy.Place), backupCopy); {
		case errors.As(err, new(*copies.ArchivedError)): // The copy is in cold storage, and restoring it costs money.
			hasSoundCopy[b.Series()] = true
			continue
		case errors.Is(err, copies.ErrOther):
			seen = backups.Damaged
		case err != nil:
			return readings, err
		}

		hasSoundCopy[b.Series()] = seen == backups.Sound
		check.present[i].Seen, check.present[i].Copies[0].Seen = seen, seen
		reading := backups.Copy{Place: backupCopy.Place, Seen: seen, SeenAt: check.now}
		readings = append(readings, runs.Backup{Run: b.Run, Copies: []backups.Copy{reading}})
	}

	return readings, nil
}

// damageAlert returns the message about the damaged ones among some backup copies that were just read back, or "" if none is damaged.
func damageAlert(check *locationCheck, readings []runs.Backup) string {
	var damaged []string
	for _, b := range readings {
		if !b.Copies[0].Good() {
			damaged = append(damaged, b.Run)
		}
	}
	if len(damaged) == 0 {
		return ""
	}

	return fmt.Sprintf("%s has damaged the copies of %s: %s. alsbot copies again what the hosts still have. Check that location's disks",
		check.location.Where, prose.Count(len(damaged), "backup"), prose.UpToThree(damaged))
}
