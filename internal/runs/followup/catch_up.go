package followup

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/copystore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file decides which missing copies alsbot catches up on, and when. The IDs of the attempts are derived from the backup and the
// location, so the runs are the only record of the attempts.

// IsCopy reports whether a run copies backups, and alsbot requested it by itself.
func IsCopy(r runs.Run) bool { return r.By == runs.System && r.Request.Operation == fetch }

// IsCatchUp reports whether a run catches up on missing copies.
func IsCatchUp(r runs.Run) bool { return r.CatchesUpIn != "" }

// Narrow limits a run that makes up for missing copies of backups to the copies that it was created for. It removes from c the other
// locations for copies, and the other files of the same backup run. For any other run, it does nothing.
func Narrow(r runs.Run, c *model.Cluster) {
	if !IsCatchUp(r) {
		return
	}

	c.CopyTo = slices.DeleteFunc(c.CopyTo, func(to model.CopyLocation) bool { return to.Dir != r.CatchesUpIn })
	c.History.Archives = slices.DeleteFunc(c.History.Archives, func(a backups.Archive) bool {
		isOfSameRun := a.Of == r.After
		return isOfSameRun && !slices.Contains(r.CatchesUp, a.Run)
	})
}

// Gap contains the backups that one location lacks, and that one run can copy.
type Gap struct {
	Files []backups.Archive
	// Maker is the run that made the backups.
	Maker *runs.Run

	location string
	id       string // id is the argument of the copying run: the ID of the backup, or of the run that made all the files.

	attempts    int       // attempts counts the catch-up runs so far.
	futile      int       // futile counts the catch-up runs that tried to copy one of the files which are still missing.
	lastAttempt time.Time // lastAttempt is when the last futile run was requested.
}

// Gaps returns the backups of a cluster that still need a copy in a location, such as an S3 bucket, the newest first. Each gap is what
// one run can copy. records are all backups of the cluster. Gaps leaves out a backup whose automatic copy a person cancelled, and one
// whose run isn't on record, which could hide such a cancellation. It also leaves out copies that the location would delete again.
func Gaps(tx store.Tx, c config.Cluster, records []backups.Archive, location string, now time.Time) ([]Gap, error) {
	known, err := copystore.Get(tx, c.Name, location)
	if err != nil {
		return nil, err
	}

	var wanted []Gap
	for _, gap := range groupIntoGaps(lacking(c, records, location, now), location, known) {
		isWanted, err := gap.readAttempts(tx)
		if err != nil {
			return nil, err
		}
		if isWanted {
			wanted = append(wanted, gap)
		}
	}

	return wanted, nil
}

// groupIntoGaps groups the backups that lack a copy in a location, the newest first. Each group, a gap, is what one run can copy.
// missing is sorted oldest first. A backup is left out if alsbot gave up replacing one of its copies, because the location would delete
// it again. known records that.
func groupIntoGaps(missing []backups.Archive, location string, known copystore.Location) (gaps []Gap) {
	isGivenUp := func(backupCopy backups.Copy) bool { return known.Vanished[backupCopy.Place].GivenUp }
	for _, backup := range slices.Backward(missing) {
		if slices.ContainsFunc(backup.Copies, isGivenUp) {
			continue
		}

		id := backup.Run
		if backup.Operation == archives.TakeSources { // One run copies all files of such a backup run.
			id = backup.Of
		}
		if len(gaps) == 0 || gaps[len(gaps)-1].id != id {
			gaps = append(gaps, Gap{location: location, id: id})
		}

		gap := &gaps[len(gaps)-1]
		gap.Files = append(gap.Files, backup)
	}
	return gaps
}

// lacking returns those of a cluster's backups that have no usable copy in a location, that can be copied there, and that the
// location's retention would keep.
func lacking(c config.Cluster, records []backups.Archive, location string, now time.Time) []backups.Archive {
	isUsableCopy := func(backupCopy backups.Copy) bool {
		_, isInLocation := copies.In(location, backupCopy.Place)
		return isInLocation && backupCopy.Seen != backups.Missing && backupCopy.Seen != backups.Damaged
	}

	var copied, missing []backups.Archive
	for _, backup := range records {
		backup.Held = false // A run may need the backup for now, but that must not bring back a copy that retention removed.

		if i := slices.IndexFunc(backup.Copies, isUsableCopy); i >= 0 {
			backup.Seen = backup.Copies[i].Seen // Retention judges the copy, and not the file on the node.
			copied = append(copied, backup)
		} else if canBeCopied(c, backup) {
			missing = append(missing, backup)
		}
	}
	if len(missing) == 0 {
		return nil
	}

	decisions := backups.Retain(backups.Keep(c.Backup.Keep), slices.Concat(copied, missing), now)
	return slices.DeleteFunc(missing, func(backup backups.Archive) bool { return decisions[backup.Run].Remove })
}

// canBeCopied reports whether a backup is verified, is still on a node of the cluster, and isn't too large to be copied.
func canBeCopied(c config.Cluster, backup backups.Archive) bool {
	isOnKnownNode := backup.Node != "" && backup.OnNode() && !isOnRemovedHost(c, backup)

	// File is empty for the export of an ALS cluster.
	hasSizeLimit := backup.File == "" && c.Backup.MaxSize > 0 // The limit applies only to archives.
	isTooLarge := hasSizeLimit && backup.Size > int64(c.Backup.MaxSize)
	return backup.Verdict == backups.Verified && isOnKnownNode && !isTooLarge
}

// isOnRemovedHost reports whether a backup is on a plain host that the cluster's config no longer lists.
func isOnRemovedHost(c config.Cluster, backup backups.Archive) bool {
	if !c.IsHosts() {
		return false
	}
	return !slices.ContainsFunc(c.Hosts, func(host config.Host) bool { return host.Name == backup.Node })
}

// readAttempts looks up the history of some backups that lack a copy in a location: the run that made them, and the runs that tried to
// make up for the copy. It drops the files whose first automatic copy a person cancelled. isWanted is false if nothing is left to copy,
// if the run that made the backups isn't on record, or if a person cancelled a later attempt.
func (g *Gap) readAttempts(tx store.Tx) (isWanted bool, err error) {
	maker, exists, err := runs.Get(tx, cmp.Or(g.Files[0].Of, g.id))
	if err != nil || !exists {
		return false, err
	}
	g.Maker = &maker

	if err := g.dropCancelledFiles(tx); err != nil {
		return false, err
	}
	if len(g.Files) == 0 {
		return false, nil
	}

	// The ID of each attempt contains its number, so the attempts are counted by reading them until one doesn't exist.
	for {
		attempt, exists, err := runs.Get(tx, g.nextAttempt().runID(fetch, g.id))
		if err != nil {
			return false, err
		}
		if !exists {
			return true, nil
		}
		if attempt.State == runs.Cancelled {
			return false, nil
		}

		// An attempt was futile if it was to copy a file that is still missing.
		wasFutile := slices.ContainsFunc(g.Files, func(file backups.Archive) bool { return slices.Contains(attempt.CatchesUp, file.Run) })
		if wasFutile {
			g.futile++
			g.lastAttempt = attempt.Asked
		}
		g.attempts++
	}
}

// dropCancelledFiles leaves out the backups whose copy a person cancelled, so that a catch-up doesn't override that decision.
// alsbot starts the first copy right after a backup. For a suspect backup, it starts it when an approver accepts that backup.
// The ID of either run can be computed from the run that made the backup (Maker).
func (g *Gap) dropCancelledFiles(tx store.Tx) error {
	copyAfterBackup := Backups{maker: g.Maker}.runID(fetch, g.id)

	var remaining []backups.Archive
	for _, file := range g.Files {
		copyID := copyAfterBackup
		if file.AcceptedBy != "" {
			copyID = Accepted(g.Maker, file.Run).runID(fetch, file.Run)
		}

		firstCopy, _, err := runs.Head(tx, copyID)
		if err != nil {
			return err
		}
		if firstCopy.State != runs.Cancelled {
			remaining = append(remaining, file)
		}
	}

	g.Files = remaining
	return nil
}

// nextAttempt returns the Backups from which the gap's next catch-up run and its ID are derived.
func (g Gap) nextAttempt() Backups {
	return Backups{maker: g.Maker, occasion: fmt.Sprintf("/again/%s/%d", g.location, g.attempts)}
}

// The limits of the pause between two attempts to catch up in one location.
const (
	shortestPause = 30 * time.Minute
	longestPause  = 24 * time.Hour
)

// Due decides which missing copies of backups in one location may be tried now. Each gap is what one run can copy, and those with the
// fewest failed attempts come first. Each gap gets one attempt soon after its backup. Further attempts share a pause that doubles,
// so that a lasting problem costs one run a day, however many backups wait.
func Due(gaps []Gap, now time.Time) []Gap {
	pause := shortestPause / 2 // The first futile attempt doubles it to shortestPause.
	for _, gap := range gaps {
		for range gap.futile {
			pause = min(2*pause, longestPause)
		}
	}
	isInPause := slices.ContainsFunc(gaps, func(gap Gap) bool { return now.Sub(gap.lastAttempt).Abs() < pause })

	var due []Gap
	for _, gap := range gaps {
		mustWait := gap.futile > 0 && isInPause
		isTooNew := now.Sub(gap.Maker.Ended) < shortestPause
		if !mustWait && !isTooNew {
			due = append(due, gap)
		}
	}

	slices.SortStableFunc(due, func(a, b Gap) int { return cmp.Compare(a.futile, b.futile) })
	return due
}

// Create records the run that makes the missing copies of these backups, and returns its ID. It creates nothing and returns "" while
// alsbot copies another backup of the cluster, and if the run exists already.
func (g Gap) Create(tx store.Tx, cluster string) (string, error) {
	openIDs, err := runs.Active(tx)
	if err != nil {
		return "", err
	}

	maker := *g.Maker
	maker.Request.Cluster = cluster // The cluster may have been renamed.
	g.Maker = &maker
	r := g.nextAttempt().newRun(fetch, g.id)

	// The new run's own ID is in the list, so that an existing run with that ID is found too.
	for _, id := range append(openIDs, r.ID) {
		other, _, err := runs.Head(tx, id)
		if err != nil {
			return "", err
		}

		isRunningFetch := other.Request.Operation == fetch && other.State == runs.Running
		isCopying := IsCopy(other) || isRunningFetch
		if isCopying && other.Request.Cluster == cluster {
			return "", nil
		}
	}

	r.CatchesUpIn = g.location
	for _, file := range g.Files {
		r.CatchesUp = append(r.CatchesUp, file.Run)
	}

	return r.ID, runs.Create(tx, r)
}
