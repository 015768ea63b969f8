package housekeeping

import (
	"context"
	"maps"
	"path"
	"slices"
	"time"

	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/copystore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file decides what the absence of a copy means. The losses that it records appear in the list of problems.

// episodeGap is the time without a fault after which the next fault is taken to have a new cause. It is longer than a month, because a
// lifecycle rule may hit only the monthly copies.
const episodeGap = 40 * 24 * time.Hour

// locationCheck is what one check found in a location.
type locationCheck struct {
	cluster  config.Cluster
	location offsite.Location
	record   copystore.Location
	// now is the time of the check, and retentionTime is the time from which retention measures ages.
	now, retentionTime time.Time
	// backups contains the whole records. present and absent contain copies, in the form of copiesInLocation.
	backups, present, absent []runs.Backup
}

// decideAsIfComplete returns, by backup ID, whether retention would keep each copy in a location if no copy were absent.
// That shows whether a vanished copy is still needed.
func (check *locationCheck) decideAsIfComplete() map[string]backups.Decision {
	recorded := slices.Clone(check.present)
	for _, b := range check.absent {
		b.Seen = backups.Sound
		recorded = append(recorded, b)
	}
	return backups.Retain(backups.Keep(check.cluster.Backup.Keep), recorded, check.retentionTime)
}

// settleAbsent records the loss of the backup copies that vanished from a location. It returns the paths of the absent copies that nobody
// needs, such as those that retention removed. The caller can delete their records.
func (k *copyKeeper) settleAbsent(ctx context.Context, check *locationCheck) (forget []string, err error) {
	if len(check.absent) == 0 && len(check.record.Vanished) == 0 {
		return nil, nil
	}

	isListed := map[string]bool{}
	for _, b := range check.backups {
		for _, backupCopy := range b.Copies {
			isListed[backupCopy.Place] = true
		}
	}
	// A loss stays on record only while a backup still lists that copy.
	maps.DeleteFunc(check.record.Vanished, func(place string, _ copystore.Loss) bool { return !isListed[place] })

	decisions := check.decideAsIfComplete()
	forget, newLosses := check.classifyAbsent(decisions)
	if len(newLosses) == 0 {
		return forget, nil
	}

	// The store may call the transaction more than once, so each call works on a fresh copy of the record.
	updated := *check
	err = k.st.Update(ctx, func(tx store.Tx) error {
		updated.record = check.record
		updated.record.Vanished = maps.Clone(check.record.Vanished)
		return recordLosses(tx, &updated, newLosses, decisions)
	})
	if err != nil {
		return nil, err
	}

	check.record = updated.record
	for _, lost := range newLosses {
		_ = check.location.Forget(ctx, path.Base(lost.Place)) // Removing the copy's record file is tried again by forgetCopies.
	}

	return forget, nil
}

// classifyAbsent decides what it means that some backup copies are absent from their location. forget contains the paths of those that
// nobody needs. newLosses contains, by backup ID, those that vanished and aren't recorded as lost yet.
// decisions says which copies retention would remove if none were absent.
func (check *locationCheck) classifyAbsent(decisions map[string]backups.Decision) (forget []string, newLosses map[string]backups.Copy) {
	isOnNode := map[string]bool{}
	for _, b := range check.backups {
		isOnNode[b.Run] = b.OnNode()
	}

	newLosses = map[string]backups.Copy{}
	for _, b := range check.absent {
		absent := b.Copies[0]
		lastLoss, vanishedBefore := check.record.Vanished[absent.Place]

		// Removing lists the copies that retention itself was about to delete.
		wasRemoved := slices.Contains(check.record.Removing, absent.Place)
		wasBad := absent.Seen == backups.Altered || absent.Seen == backups.Damaged // People were asked to move a bad copy away.
		isRecordedLoss := vanishedBefore && !absent.Good()
		isOldLoss := isRecordedLoss && check.retentionTime.Sub(absent.SeenAt) > episodeGap
		isUnwanted := decisions[b.Run].Remove || isOldLoss

		switch {
		case wasRemoved || wasBad:
			forget = append(forget, absent.Place)
		// While the node has the file, only the entry of the missing copy keeps alsbot from copying it again and again.
		case isUnwanted && !isOnNode[b.Run]:
			forget = append(forget, absent.Place)
		case !isRecordedLoss || !lastLoss.Made.Equal(absent.At): // A different time means that the replacement vanished too.
			newLosses[b.Run] = absent
		}
	}

	return forget, newLosses
}

// recordLosses marks backup copies that vanished as missing, and updates the record of their location. newLosses contains the copies by
// backup ID. A copy that retention would remove anyway, according to decisions, isn't replaced and doesn't count as a problem.
func recordLosses(tx store.Tx, check *locationCheck, newLosses map[string]backups.Copy, decisions map[string]backups.Decision) error {
	var missedCopies []backups.Copy
	var lostBackups []string
	err := runs.UpdateBackups(tx, check.cluster.Name, func(b runs.Backup) (_ runs.Backup, changed bool) {
		vanished, isNewLoss := newLosses[b.Run]
		// A run may have replaced the copy since the check.
		isSameCopy := func(c backups.Copy) bool { return c.Place == vanished.Place && c.At.Equal(vanished.At) }
		if !isNewLoss || !slices.ContainsFunc(b.Copies, isSameCopy) {
			return b, false
		}

		b = b.With(runs.Backup{Copies: []backups.Copy{{Place: vanished.Place, Seen: backups.Missing, SeenAt: check.now}}})
		if decisions[b.Run].Remove {
			check.record.Vanished[vanished.Place] = copystore.Loss{Made: vanished.At, GivenUp: true}
			return b, true
		}

		missedCopies = append(missedCopies, vanished)
		// Neither the node nor any location has a good file of this backup.
		if !slices.ContainsFunc(b.Places(), backups.Copy.Good) {
			lostBackups = append(lostBackups, b.Run)
		}
		return b, true
	})
	if err != nil {
		return err
	}

	check.noteLosses(missedCopies, lostBackups)
	return copystore.Put(tx, check.cluster.Name, check.location.Where, check.record)
}

// maxLost keeps the record of a location small.
const maxLost = 1000

// noteLosses adds the vanished backup copies in missed to the record of their location. It groups them into an episode, which is a
// sequence of losses that seem to have one cause, such as a bucket's lifecycle rule.
// lostBackups contains the IDs of the backups of which nothing is left.
func (check *locationCheck) noteLosses(missed []backups.Copy, lostBackups []string) {
	if len(missed) == 0 {
		return
	}

	// A lifecycle rule deletes copies at about the same age each time, so the loss of much younger or older copies has another cause.
	episode := &check.record.Episode
	youngest := slices.MaxFunc(missed, func(a, b backups.Copy) int { return a.At.Compare(b.At) })
	age := check.now.Sub(youngest.At)
	hasOtherAge := age < episode.Age/2 || age > 2*(episode.Age+24*time.Hour)
	hasNewCause := hasOtherAge || check.now.Sub(episode.Last) > episodeGap
	if hasNewCause {
		episode.Age, episode.Repeats = age, false
	}

	// The losses had stopped for a while, so the count begins again.
	if !episode.Lasts(check.now) {
		episode.Began = check.now
		episode.Count, episode.Lost = 0, nil
	}
	episode.Last = check.now
	episode.Count += len(missed)
	fitting := min(len(lostBackups), maxLost-len(episode.Lost))
	episode.Lost = slices.Concat(episode.Lost, lostBackups[:fitting])

	// alsbot gives up on replacing copies once a replacement vanished too.
	isReplacement := func(c backups.Copy) bool {
		lastLoss, vanishedBefore := check.record.Vanished[c.Place]
		return vanishedBefore && !lastLoss.Made.Equal(c.At)
	}
	if !hasNewCause && slices.ContainsFunc(missed, isReplacement) {
		episode.Repeats = true
	}
	for _, c := range missed {
		check.record.Vanished[c.Place] = copystore.Loss{Made: c.At, GivenUp: episode.Repeats || isReplacement(c)}
	}
}
