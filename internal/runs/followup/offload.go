package followup

import (
	"cmp"
	"errors"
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

// IsPrune reports whether a run is a prune that alsbot has requested by itself.
func IsPrune(r runs.Run) bool { return r.By == runs.System && r.Request.Operation == prune }

// Offload returns the run that applies backup.keep_on_host, if one is due. It doesn't wait for a verified backup, because a full disk
// allows none. The run's ID is derived from the last backup and from the work, so the same work is tried once after each backup.
func Offload(tx store.Tx, c config.Cluster, now time.Time) (r *runs.Run, isDue bool, err error) {
	all, err := runs.Backups(tx, c.Name)
	work := surplusOf(c, all, now)
	if err != nil || len(work) == 0 {
		return nil, false, err
	}

	newest := all[len(all)-1]
	id, err := backupToFollow(tx, c, cmp.Or(newest.Of, newest.Run))
	if err != nil || id == "" {
		return nil, false, err
	}

	maker, _, err := runs.Get(tx, id)
	maker.Request.Cluster = c.Name // The cluster may have been renamed.
	r = Backups{of: &maker, occasion: fmt.Sprint("/offload/", model.DigestOf(work), c.Backup.AgeIdentity != "")}.run(prune)
	_, isTried, unread := runs.Head(tx, r.ID)
	return r, !isTried, errors.Join(err, unread)
}

// surplusOf describes each file that a prune would try to remove, according to the records. While a location is out of reach, there
// is nothing to try, and that location has its own alert.
func surplusOf(c config.Cluster, all []backups.Archive, now time.Time) (work []string) {
	there := slices.DeleteFunc(backups.OnNodes(all), func(a backups.Archive) bool {
		return c.IsHosts() && !slices.ContainsFunc(c.Hosts, func(h config.Host) bool { return h.Name == a.Node })
	})
	for _, where := range c.Backup.Fetch {
		if !slices.ContainsFunc(all, func(a backups.Archive) bool {
			one, has := archives.CopyIn(a, where)
			return has && one.Good() && one.Away.IsZero()
		}) {
			return nil
		}
	}

	decisions := archives.DecidePruning(backups.Keep(c.Backup.Keep), c.Backup.FilesOnHost(), there, all, now)
	for _, a := range there {
		var copied []int64
		for _, where := range c.Backup.Fetch {
			if one, has := archives.CopyIn(a, where); has {
				copied = append(copied, one.At.Unix())
			}
		}
		if decisions[a.Run].Go || decisions[a.Run].Leaves && len(copied) == len(c.Backup.Fetch) {
			work = append(work, fmt.Sprint(a.Run, copied))
		}
	}

	return work
}

// backupToFollow returns the last run that has tried to make a backup. newest is the run of the newest record. The result is "" while
// a backup, a copy or a prune is under way, and if an automatic prune has failed or was cancelled since.
func backupToFollow(tx store.Tx, c config.Cluster, newest string) (id string, err error) {
	err = runs.LatestHeads(tx, c.Name, func(r runs.Run) bool {
		isBackup := r.ID == newest || ops.OperationOf(r.Request).Purpose == model.TakesBackup && !r.Request.Dry
		if isBackup && r.State.Final() {
			id = r.ID
		}
		isInTheWay := isBackup && r.State == runs.Running || IsCopy(r) && !r.State.Final() || IsPrune(r) && r.State != runs.Succeeded
		return id == "" && !isInTheWay
	})
	return id, err
}
