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
	"alsbot/internal/records/copystore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// refusalPause is how long retention leaves a copy alone that its location has refused to delete.
const refusalPause = 24 * time.Hour

// removeOld removes the copies that retention doesn't keep, and returns their places. Before it removes a copy, it verifies the copy
// that is kept in its place.
func (k *copyKeeper) removeOld(ctx context.Context, check *locationCheck) (gone []string, bad error) {
	decisions := backups.Retain(backups.Keep(check.cluster.Backup.Keep), check.present, check.retentionTime)
	old := slices.DeleteFunc(slices.Clone(check.present), func(b runs.Backup) bool { return !decisions[b.Run].Go })
	if err := k.noteRemoving(ctx, check, old); err != nil {
		return nil, err
	}

	read := map[string]bool{}
	for _, b := range old {
		if at, has := k.refused.Load(b.Path); has && check.now.Sub(at.(time.Time)) < refusalPause {
			continue
		}

		if next, ok := backups.Successor(b, check.present, decisions); ok && !read[next.Run] {
			if err := k.verifySuccessor(ctx, check.cluster, check.location, next, check.now); err != nil {
				return gone, errors.Join(bad, err)
			}
			read[next.Run] = true
		}

		removed, err := k.removeCopy(ctx, check.location, check.cluster.Name, b)
		if errors.Is(err, copies.ErrUndeletable) {
			k.refused.Store(b.Path, check.now)
			err = k.noteRefusal(ctx, check, err)
		}

		bad = errors.Join(bad, err)
		if removed {
			gone = append(gone, b.Path)
		}
	}

	return gone, bad
}

// noteRemoving stores which copies are about to go.
func (k *copyKeeper) noteRemoving(ctx context.Context, check *locationCheck, old []runs.Backup) error {
	var places []string
	for _, b := range old {
		places = append(places, b.Path)
	}
	if slices.Equal(places, check.record.Removing) {
		return nil
	}
	check.record.Removing = places
	return k.st.Update(ctx, func(tx store.Tx) error {
		return copystore.Put(tx, check.cluster.Name, check.location.Where, check.record)
	})
}

// noteRefusal warns once of a location that deletes nothing. People often intend that, as a protection against ransomware.
func (k *copyKeeper) noteRefusal(ctx context.Context, check *locationCheck, refusal error) error {
	since := check.now.Sub(check.record.Refused).Abs()
	if since < refusalPause {
		return nil
	}

	k.log.Warn("retention leaves old copies", "location", check.location.Where, "reason", refusal)
	check.record.Refused = check.now
	return k.st.Update(ctx, func(tx store.Tx) error {
		if err := copystore.Put(tx, check.cluster.Name, check.location.Where, check.record); err != nil || since <= episodeGap {
			return err
		}
		text := fmt.Sprintf("⚠️ Backups of @%s: %s.", check.cluster.Name, offsite.Undeletable(check.location.Where, refusal))
		return postInChannel(tx, k.cfg, check.cluster, runs.Outgoing{Text: text})
	})
}
