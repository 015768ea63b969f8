package recovery

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/backup/copies"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// verification is the check of one file of an adopted backup, which is a copy or the original on its node.
type verification struct {
	backup backups.Archive
	place  backups.Copy
	state  string // state is the result, such as backups.Sound. It is "" if the file couldn't be read.
}

// verify reads in full the backup files that a recovery added to the store (adopted), unless alsbot already did. It compares each with
// its recorded SHA-256, and stores the results. From then on, retention applies to the sound files.
func (r *recovery) verify(ctx context.Context, st store.Store) error {
	verifications, err := unverifiedFiles(ctx, st)
	if err != nil {
		return err
	}
	forEachParallel(ctx, r, "verifying the adopted files", verifications, func(v *verification) { r.readInFull(ctx, v) })

	now := time.Now().UTC().Round(0)
	var readings []runs.Backup
	sound := 0
	for _, v := range verifications {
		// The state is "" if the file couldn't be read.
		if v.state == "" {
			continue
		}

		reading := runs.Backup{Run: v.backup.Run, Cluster: v.backup.Cluster}
		// The original is the file on the node that made the backup, as opposed to a copy.
		if v.place.Original {
			reading.Seen = v.state
		} else {
			reading.Copies = []backups.Copy{{Place: v.place.Place, Seen: v.state, SeenAt: now}}
		}
		readings = append(readings, reading)

		if v.state == backups.Sound {
			sound++
		} else {
			r.note(alteredFile, "%s is %s", v.place.Place, v.state)
		}
	}
	r.Say("Verified " + prose.Count(sound, "adopted file") + ".")

	// The results are stored even if the recovery was interrupted.
	return st.Update(context.WithoutCancel(ctx), func(tx store.Tx) error { return runs.RecordBackupReadings(tx, "", readings, now) })
}

// unverifiedFiles returns the files of the backups that a recovery added to the store, if they seem good but weren't read in full yet.
func unverifiedFiles(ctx context.Context, st store.Store) (verifications []*verification, err error) {
	err = st.View(ctx, func(tx store.Tx) error {
		return backupstore.Records.Scan(tx, store.Range{}, func(_ string, archive backups.Archive) bool {
			// This backup wasn't added by a recovery. true continues the scan.
			if archive.AdoptedFrom == "" {
				return true
			}

			// For a backup in restic, Places would return its snapshot. Without Source, it returns the receipts, the small files that stand
			// for the snapshot. The next backup inspects the repository itself.
			archive.Source = nil
			for _, place := range archive.Places() {
				if place.Seen != backups.Sound && place.Good() {
					verifications = append(verifications, &verification{backup: archive, place: place})
				}
			}
			return true
		})
	})
	return verifications, err
}

// readInFull reads a backup's file, on its node or as a copy, and compares it with the recorded SHA-256. It sets v.state to sound,
// altered, damaged or missing. If the file can't be read, the state stays "".
func (r *recovery) readInFull(ctx context.Context, v *verification) {
	c, _ := r.Config.Cluster(v.backup.Cluster)
	result := copies.ReadResult{State: copies.Whole}
	var err error
	if v.place.Original {
		i := slices.IndexFunc(r.nodes, func(n *node) bool {
			return n.isReachable && n.cluster.Name == c.Name && n.name == v.backup.Node
		})
		if i < 0 { // A finding already says that the node can't be read.
			return
		}
		result.SHA256, _, err = r.readFile(ctx, r.nodes[i], v.backup.Path)
	} else {
		result, err = copies.Read(ctx, r.Config, c, v.place)
	}

	switch {
	case err != nil:
		r.note(unreadableFile, "%s: %v", v.place.Place, err)
	case result.State == copies.Missing, result.State == copies.Damaged:
		v.state = result.State
	case result.SHA256 != v.backup.SHA256:
		v.state = backups.Altered
	default:
		v.state = backups.Sound
	}
}
