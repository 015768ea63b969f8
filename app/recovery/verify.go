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

// reading is one place of an adopted backup that alsbot hasn't read in full.
type reading struct {
	of    backups.Archive
	place backups.Copy
	state string // state is "" if the place couldn't be read.
}

// verify reads those places, and compares each with its record. Retention applies to the sound ones from then on.
func (r *recovery) verify(ctx context.Context, st store.Store) error {
	var all []*reading
	if err := st.View(ctx, func(tx store.Tx) error {
		return backupstore.Records.Scan(tx, store.Range{}, func(_ string, a backups.Archive) bool {
			a.Source = nil // The files of a snapshot are its receipts, and the next backup looks into its repository.
			for _, place := range a.Places() {
				if a.AdoptedFrom != "" && place.Seen != backups.Sound && place.Good() {
					all = append(all, &reading{of: a, place: place})
				}
			}
			return true
		})
	}); err != nil {
		return err
	}

	each(ctx, r, "verifying the adopted files", all, func(one *reading) { r.readInFull(ctx, one) })
	now := time.Now().UTC().Round(0)
	var news []runs.Backup
	sound := 0

	for _, one := range all {
		found := runs.Backup{Run: one.of.Run, Cluster: one.of.Cluster}
		switch {
		case one.state == "":
			continue
		case one.place.Original:
			found.Seen = one.state
		default:
			found.Copies = []backups.Copy{{Place: one.place.Place, Seen: one.state, SeenAt: now}}
		}

		news = append(news, found)
		if one.state == backups.Sound {
			sound++
		} else {
			r.note(spoiledFile, "%s is %s", one.place.Place, one.state)
		}
	}

	r.Say("Verified " + prose.Count(sound, "adopted file") + ".")
	return st.Update(context.WithoutCancel(ctx), func(tx store.Tx) error { return runs.RecordBackupReadings(tx, "", news, now) })
}

func (r *recovery) readInFull(ctx context.Context, one *reading) {
	c, _ := r.Config.Cluster(one.of.Cluster)
	found := copies.ReadResult{State: copies.Whole}
	var err error
	if one.place.Original {
		i := slices.IndexFunc(r.nodes, func(n *node) bool { return n.answers && n.cluster.Name == c.Name && n.name == one.of.Node })
		if i < 0 { // The node is already named as one that can't be read.
			return
		}
		found.SHA256, _, err = r.read(ctx, r.nodes[i], one.of.Path)
	} else {
		found, err = copies.Read(ctx, r.Config, c, one.place)
	}

	switch {
	case err != nil:
		r.note(unreadFile, "%s: %v", one.place.Place, err)
	case found.State == copies.Missing, found.State == copies.Damaged:
		one.state = found.State
	case found.SHA256 != one.of.SHA256:
		one.state = backups.Altered
	default:
		one.state = backups.Sound
	}
}
