package housekeeping

import (
	"context"
	"errors"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/store"
	"alsbot/store/installation"
)

// describeCopies gives each copy that some backups have in a location its record, and corrects a record whose verdict has changed.
func (k *copyKeeper) describeCopies(ctx context.Context, c config.Cluster, place offsite.Location, all []runs.Backup) error {
	var by installation.Identity
	err := k.st.View(ctx, func(tx store.Tx) (err error) {
		by, err = installation.Get(tx)
		return err
	})
	if err != nil || len(all) == 0 || by.Name == "" {
		return err
	}

	files, err := place.Files(ctx)
	described, unread := place.Described(ctx)
	if err = errors.Join(err, unread); err != nil {
		return err
	}

	for _, b := range all {
		for _, one := range b.Copies {
			name, isHere := copies.In(place.Where, one.Place)
			if !isHere || files[name] != one.Size || !one.Good() {
				continue
			}

			record := offsite.Describe(b, one, by, c.Backup.AgeRecipients)
			digest := model.DigestOf(record)
			if known, _ := k.described.Load(one.Place); described[name] && known == digest {
				continue
			}

			switch unwritten := place.Update(ctx, record); {
			case unwritten == nil:
				k.described.Store(one.Place, digest)
			case !errors.Is(unwritten, copies.ErrUndeletable): // A locked record is corrected when its lock has ended.
				return unwritten
			}
		}
	}

	return nil
}
