package housekeeping

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
	"alsbot/store"
)

// refusalPause is how long retention leaves a copy alone after its location refused to delete it.
const refusalPause = 24 * time.Hour

// removeOld removes from a location the backup copies that retention doesn't keep. It returns the paths of the removed copies, also with
// an error. Before it removes a copy, it verifies the copy that is kept in its place.
func (k *copyKeeper) removeOld(ctx context.Context, check *locationCheck) (gone []string, err error) {
	decisions := backups.Retain(backups.Keep(check.cluster.Backup.Keep), check.present, check.retentionTime)
	var old []runs.Backup
	for _, b := range check.present {
		if decisions[b.Run].Remove {
			old = append(old, b)
		}
	}
	if err := k.noteRemoving(ctx, check, old); err != nil {
		return nil, err
	}

	var errs []error // If a copy can't be removed, the others still get their try.
	isVerified := map[string]bool{}
	for _, b := range old {
		if refusedAt, wasRefused := k.refused.Load(b.Path); wasRefused && check.now.Sub(refusedAt.(time.Time)) < refusalPause {
			continue
		}

		if successor, ok := backups.Successor(b, check.present, decisions); ok && !isVerified[successor.Run] {
			if err := k.verifySuccessor(ctx, check.cluster, check.location, successor, check.now); err != nil {
				errs = append(errs, err)
				break
			}
			isVerified[successor.Run] = true
		}

		removed, err := k.removeCopy(ctx, check.location, check.cluster.Name, b)
		if errors.Is(err, copies.ErrUndeletable) {
			k.refused.Store(b.Path, check.now)
			err = k.noteRefusal(ctx, check, err)
		}
		errs = append(errs, err)
		if removed {
			gone = append(gone, b.Path)
		}
	}

	return gone, errors.Join(errs...)
}

// noteRemoving stores which backup copies retention is about to remove. If alsbot crashes in between, their absence then doesn't count
// as a loss.
func (k *copyKeeper) noteRemoving(ctx context.Context, check *locationCheck, old []runs.Backup) error {
	var places []string
	for _, b := range old {
		places = append(places, b.Path)
	}
	if slices.Equal(places, check.record.Removing) {
		return nil
	}

	check.record.Removing = places
	return k.st.Update(ctx, check.saveRecord)
}

// noteRefusal records and logs, at most once a day, that a location refuses to delete copies. The channel is warned only of the first of
// a series of refusals, because people often intend them, as a protection against ransomware.
func (k *copyKeeper) noteRefusal(ctx context.Context, check *locationCheck, refusal error) error {
	sinceLastRefusal := check.now.Sub(check.record.Refused).Abs()
	if sinceLastRefusal < refusalPause {
		return nil
	}

	k.log.Warn("retention leaves old copies", "location", check.location.Where, "reason", refusal)
	check.record.Refused = check.now
	return k.st.Update(ctx, func(tx store.Tx) error {
		if err := check.saveRecord(tx); err != nil {
			return err
		}
		// The last refusal was recent, so the channel already knows.
		if sinceLastRefusal <= episodeGap {
			return nil
		}

		text := fmt.Sprintf("⚠️ Backups of @%s: %s.", check.cluster.Name, offsite.Undeletable(check.location.Where, refusal))
		return postInChannel(tx, k.cfg, check.cluster, runs.Outgoing{Text: text})
	})
}
