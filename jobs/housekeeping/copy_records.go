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

// describeCopies writes a record file beside each good backup copy in a location, so that the backup can be recovered without alsbot's
// store. It corrects a record that is out of date, for example because the backup's verdict changed.
func (k *copyKeeper) describeCopies(ctx context.Context, c config.Cluster, location offsite.Location, list []runs.Backup) error {
	var identity installation.Identity
	err := k.st.View(ctx, func(tx store.Tx) (err error) {
		identity, err = installation.Get(tx)
		return err
	})
	if err != nil {
		return err
	}
	// A record names the installation of alsbot that wrote it, so none is written before this one has a name.
	if len(list) == 0 || identity.Name == "" {
		return nil
	}

	sizes, err := location.Files(ctx)
	if err != nil {
		return err
	}
	hasRecord, err := location.Described(ctx)
	if err != nil {
		return err
	}

	for _, b := range list {
		for _, backupCopy := range b.Copies {
			name, isHere := copies.In(location.Where, backupCopy.Place)
			isIntact := sizes[name] == backupCopy.Size && backupCopy.Good()
			if !isHere || !isIntact {
				continue
			}

			record := offsite.Describe(b, backupCopy, identity, c.Backup.AgeRecipients)
			digest := model.DigestOf(record)
			// k.described remembers the digest of each record that this process already wrote.
			if lastDigest, _ := k.described.Load(backupCopy.Place); hasRecord[name] && lastDigest == digest {
				continue
			}

			err := location.Update(ctx, record)
			if errors.Is(err, copies.ErrUndeletable) { // A locked record is corrected after its lock ends.
				continue
			}
			if err != nil {
				return err
			}
			k.described.Store(backupCopy.Place, digest)
		}
	}

	return nil
}
