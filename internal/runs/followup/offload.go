package followup

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/store"
)

// IsPrune reports whether a run prunes backups, and alsbot requested it by itself.
func IsPrune(r runs.Run) bool { return r.By == runs.System && r.Request.Operation == prune }

// Offload returns the run that frees disk space on the nodes by removing backups beyond backup.keep_on_host, once they have copies
// elsewhere. If isDue is true, the caller creates that run. Offload doesn't wait for a verified backup, because a full disk allows none.
// The run's ID is derived from the last backup and from the files to remove, so the same work is tried once after each backup.
func Offload(tx store.Tx, c config.Cluster, now time.Time) (r *runs.Run, isDue bool, err error) {
	records, err := runs.Backups(tx, c.Name)
	if err != nil {
		return nil, false, err
	}

	surplus := surplusOf(c, records, now)
	if len(surplus) == 0 {
		return nil, false, nil
	}

	newest := records[len(records)-1]
	makerID, err := backupToFollow(tx, c, cmp.Or(newest.Of, newest.Run))
	// makerID is empty while other work on the backups is in progress, or after a prune that didn't succeed.
	if err != nil || makerID == "" {
		return nil, false, err
	}

	maker, _, err := runs.Get(tx, makerID)
	if err != nil {
		return nil, false, err
	}
	maker.Request.Cluster = c.Name // The cluster may have been renamed.

	// The key that decrypts copies is part of the ID too, so adding it to the config allows a new attempt.
	hasIdentity := c.Backup.AgeIdentity != ""
	occasion := fmt.Sprint("/offload/", model.DigestOf(surplus), hasIdentity)
	r = Backups{maker: &maker, occasion: occasion}.newRun(prune)

	_, wasTried, err := runs.Head(tx, r.ID)
	if err != nil {
		return nil, false, err
	}
	return r, !wasTried, nil
}

// surplusOf returns a text for each backup that a prune would try to remove from its node, according to the records. Each text contains
// the backup's ID and the times of its copies, so that a new copy counts as new work. While a location for copies is unreachable there
// is nothing to try, and that location has its own alert.
func surplusOf(c config.Cluster, records []backups.Archive, now time.Time) (surplus []string) {
	for _, location := range c.Backup.Fetch {
		if !hasReachableCopy(records, location) {
			return nil
		}
	}

	onNodes := slices.DeleteFunc(backups.OnNodes(records), func(backup backups.Archive) bool { return isOnRemovedHost(c, backup) })
	decisions := archives.DecidePruning(backups.Keep(c.Backup.Keep), c.Backup.FilesOnHost(), onNodes, records, now)
	for _, backup := range onNodes {
		var copyTimes []int64
		for _, location := range c.Backup.Fetch {
			if backupCopy, ok := archives.CopyIn(backup, location); ok {
				copyTimes = append(copyTimes, backupCopy.At.Unix())
			}
		}

		decision := decisions[backup.Run]
		hasAllCopies := len(copyTimes) == len(c.Backup.Fetch)
		// Leaves means that the backup is to stay only in its copies. Remove means that retention no longer wants it.
		canBeOffloaded := decision.Leaves && hasAllCopies
		if decision.Remove || canBeOffloaded {
			surplus = append(surplus, fmt.Sprint(backup.Run, copyTimes))
		}
	}

	return surplus
}

// hasReachableCopy reports whether at least one of the backups has a good copy in a location, which wasn't found unreachable.
func hasReachableCopy(records []backups.Archive, location string) bool {
	for _, backup := range records {
		backupCopy, ok := archives.CopyIn(backup, location)
		if ok && backupCopy.Good() && backupCopy.Away.IsZero() {
			return true
		}
	}
	return false
}

// backupToFollow returns the ID of the last run that tried to make a backup of a cluster, to which an automatic prune is attached.
// newestMaker is the run of the newest record of a backup. The result is "" if no prune may start: while a backup, a copy or a prune is
// in progress, and if an automatic prune failed or was cancelled since that run.
func backupToFollow(tx store.Tx, c config.Cluster, newestMaker string) (id string, err error) {
	err = runs.LatestHeads(tx, c.Name, func(r runs.Run) bool {
		takesBackup := ops.OperationOf(r.Request).Purpose == model.TakesBackup && !r.Request.Dry
		isBackup := takesBackup || r.ID == newestMaker
		if isBackup && r.State.Final() {
			id = r.ID
			return false
		}

		isRunningBackup := isBackup && r.State == runs.Running
		isOpenCopy := IsCopy(r) && !r.State.Final()
		isUnsuccessfulPrune := IsPrune(r) && r.State != runs.Succeeded
		isBlocker := isRunningBackup || isOpenCopy || isUnsuccessfulPrune
		return !isBlocker
	})
	return id, err
}
