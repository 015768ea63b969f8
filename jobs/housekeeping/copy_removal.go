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
func (u *copyKeeper) removeOld(ctx context.Context, s *census) (gone []string, bad error) {
	decisions := backups.Retain(backups.Keep(s.cluster.Backup.Keep), s.there, s.by)
	old := slices.DeleteFunc(slices.Clone(s.there), func(b runs.Backup) bool { return !decisions[b.Run].Go })
	if err := u.noteRemoving(ctx, s, old); err != nil {
		return nil, err
	}

	read := map[string]bool{}
	for _, b := range old {
		if at, has := u.refused.Load(b.Path); has && s.now.Sub(at.(time.Time)) < refusalPause {
			continue
		}

		if next, ok := backups.Successor(b, s.there, decisions); ok && !read[next.Run] {
			if err := u.readSuccessor(ctx, s.cluster, s.place, next, s.now); err != nil {
				return gone, errors.Join(bad, err)
			}
			read[next.Run] = true
		}

		removed, err := u.removeCopy(ctx, s.place, s.cluster.Name, b)
		if errors.Is(err, copies.ErrUndeletable) {
			u.refused.Store(b.Path, s.now)
			err = u.noteRefusal(ctx, s, err)
		}

		bad = errors.Join(bad, err)
		if removed {
			gone = append(gone, b.Path)
		}
	}

	return gone, bad
}

// noteRemoving stores which copies are about to go.
func (u *copyKeeper) noteRemoving(ctx context.Context, s *census, old []runs.Backup) error {
	var places []string
	for _, b := range old {
		places = append(places, b.Path)
	}
	if slices.Equal(places, s.known.Removing) {
		return nil
	}
	s.known.Removing = places
	return u.st.Update(ctx, func(tx store.Tx) error { return copystore.Put(tx, s.cluster.Name, s.place.Where, s.known) })
}

// noteRefusal warns once of a location that deletes nothing. People often intend that, as a protection against ransomware.
func (u *copyKeeper) noteRefusal(ctx context.Context, s *census, refusal error) error {
	since := s.now.Sub(s.known.Refused).Abs()
	if since < refusalPause {
		return nil
	}

	u.log.Warn("retention leaves old copies", "location", s.place.Where, "reason", refusal)
	s.known.Refused = s.now
	return u.st.Update(ctx, func(tx store.Tx) error {
		if err := copystore.Put(tx, s.cluster.Name, s.place.Where, s.known); err != nil || since <= episodeGap {
			return err
		}
		text := fmt.Sprintf("⚠️ Backups of @%s: %s.", s.cluster.Name, offsite.Undeletable(s.place.Where, refusal))
		return postInChannel(tx, u.cfg, s.cluster, runs.Outgoing{Text: text})
	})
}
