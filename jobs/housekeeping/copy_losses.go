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

// This file decides what the absence of a copy means. The list of problems has the losses that it records.

// episodeGap is the time without a fault after which the next one has a new cause. A rule may only meet the monthly copies.
const episodeGap = 40 * 24 * time.Hour

// census is what one check has found in a location.
type census struct {
	cluster config.Cluster
	place   offsite.Location
	known   copystore.Location
	// now is the time of the check, and by is the time from which retention measures ages.
	now, by time.Time
	// backups has the whole records. there and absent have copies, in the form of recordedIn.
	backups, there, absent []runs.Backup
}

// unwanted returns what retention would decide if no copy were absent.
func (s *census) unwanted() map[string]backups.Decision {
	all := slices.Clone(s.there)
	for _, b := range s.absent {
		b.Seen = backups.Sound
		all = append(all, b)
	}
	return backups.Retain(backups.Keep(s.cluster.Backup.Keep), all, s.by)
}

// settleAbsent records the copies that have vanished. It returns the places of the absent copies that nobody misses.
func (u *copyKeeper) settleAbsent(ctx context.Context, s *census) (forget []string, err error) {
	if len(s.absent)+len(s.known.Vanished) == 0 {
		return nil, nil
	}

	decisions := s.unwanted()
	isOnNode := map[string]bool{}
	isListed := map[string]bool{}
	for _, b := range s.backups {
		isOnNode[b.Run] = b.OnNode()
		for _, one := range b.Copies {
			isListed[one.Place] = true
		}
	}

	maps.DeleteFunc(s.known.Vanished, func(place string, _ copystore.Loss) bool { return !isListed[place] })
	fresh := map[string]backups.Copy{}
	for _, b := range s.absent {
		one := b.Copies[0]
		_, isKnown := s.known.Vanished[one.Place]
		switch {
		// People were asked to move a bad copy away.
		case slices.Contains(s.known.Removing, one.Place), one.Seen == backups.Altered, one.Seen == backups.Damaged:
			forget = append(forget, one.Place)
		// While the node has the file, only the entry of the missing copy keeps alsbot from copying it again and again.
		case !isOnNode[b.Run] && (decisions[b.Run].Go || isKnown && !one.Good() && s.by.Sub(one.SeenAt) > episodeGap):
			forget = append(forget, one.Place)
		case one.Good() || !isKnown || !s.known.Vanished[one.Place].Made.Equal(one.At):
			fresh[b.Run] = one
		}
	}

	if len(fresh) == 0 {
		return forget, nil
	}

	next := *s
	if err := u.st.Update(ctx, func(tx store.Tx) error {
		next.known = s.known
		next.known.Vanished = maps.Clone(s.known.Vanished)
		return recordLosses(tx, &next, fresh, decisions)
	}); err != nil {
		return nil, err
	}

	s.known = next.known
	for _, one := range fresh {
		_ = s.place.Forget(ctx, path.Base(one.Place)) // This is tried again when the backup stops listing the copy.
	}

	return forget, nil
}

// recordLosses marks copies as missing. fresh has the copies by the IDs of their backups.
func recordLosses(tx store.Tx, s *census, fresh map[string]backups.Copy, decisions map[string]backups.Decision) error {
	var missed []backups.Copy
	var lost []string
	err := runs.UpdateBackups(tx, s.cluster.Name, func(b runs.Backup) (runs.Backup, bool) {
		one, isFresh := fresh[b.Run]
		// A run may have replaced the copy since the check.
		if !isFresh || !slices.ContainsFunc(b.Copies, func(c backups.Copy) bool { return c.Place == one.Place && c.At.Equal(one.At) }) {
			return b, false
		}
		b = b.With(runs.Backup{Copies: []backups.Copy{{Place: one.Place, Seen: backups.Missing, SeenAt: s.now}}})
		if decisions[b.Run].Go {
			s.known.Vanished[one.Place] = copystore.Loss{Made: one.At, GivenUp: true}
			return b, true
		}
		missed = append(missed, one)
		if !slices.ContainsFunc(b.Places(), backups.Copy.Good) {
			lost = append(lost, b.Run)
		}
		return b, true
	})
	if err != nil {
		return err
	}

	s.noteLosses(missed, lost)
	return copystore.Put(tx, s.cluster.Name, s.place.Where, s.known)
}

// maxLost keeps the record of a location small.
const maxLost = 1000

// noteLosses adds vanished copies to the location's record. lost has the backups of which nothing is left.
func (s *census) noteLosses(missed []backups.Copy, lost []string) {
	if len(missed) == 0 {
		return
	}

	// A rule deletes copies at about the same age each time, so the loss of much younger or older ones has another cause.
	episode := &s.known.Episode
	age := s.now.Sub(slices.MaxFunc(missed, func(a, b backups.Copy) int { return a.At.Compare(b.At) }).At)
	isNew := s.now.Sub(episode.Last) > episodeGap || age < episode.Age/2 || age > 2*(episode.Age+24*time.Hour)
	if isNew {
		episode.Age, episode.Repeats = age, false
	}

	if !episode.Lasts(s.now) {
		episode.Began = s.now
		episode.Count, episode.Lost = 0, nil
	}
	episode.Last = s.now
	episode.Count += len(missed)
	episode.Lost = slices.Concat(episode.Lost, lost[:min(len(lost), maxLost-len(episode.Lost))])

	isRepeated := func(one backups.Copy) bool {
		before, has := s.known.Vanished[one.Place]
		return has && !before.Made.Equal(one.At)
	}
	if !isNew && slices.ContainsFunc(missed, isRepeated) {
		episode.Repeats = true
	}
	for _, one := range missed {
		s.known.Vanished[one.Place] = copystore.Loss{Made: one.At, GivenUp: episode.Repeats || isRepeated(one)}
	}
}
