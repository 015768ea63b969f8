package plainfiles

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/records/snapshotstore"
	"alsbot/store"
)

// recorded is a copy in a store. The later ones in a list are newer.
type recorded struct {
	cluster, location string
	isEncrypted       bool
}

func inStore(t *testing.T, test func(store.Tx) error) {
	t.Helper()
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "db"), store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()

	if err := st.Update(t.Context(), test); err != nil {
		t.Fatal(err)
	}
}

func TestPlainCopiesGoOnOnlyWhereTheyHaveBegun(t *testing.T) {
	both := config.Locations{"/nas", "s3://bucket"}
	undecided := config.Backup{Fetch: both}
	for name, c := range map[string]struct {
		prod, other config.Backup
		copies      []recorded
		closed      []string
	}{
		"a new installation":     {prod: undecided, closed: both},
		"a key":                  {prod: config.Backup{Fetch: both, AgeRecipients: []string{"age1"}}},
		"plain copies by choice": {prod: config.Backup{Fetch: both, Encrypt: new(false)}},
		"true is no choice":      {prod: config.Backup{Fetch: both, Encrypt: new(true)}, closed: both},
		"an upgrade":             {prod: undecided, copies: []recorded{{"prod", "/nas", false}}, closed: both[1:]},
		"a key that was removed": {prod: undecided, copies: []recorded{{"prod", "/nas", false}, {"prod", "/nas", true}}, closed: both},
		"an upgrade of two clusters": {prod: undecided, other: undecided, copies: []recorded{{"other", "/nas", false}},
			closed: both[1:]},
		"another cluster's choice": {prod: undecided, other: config.Backup{Fetch: both, Encrypt: new(false)},
			copies: []recorded{{"other", "/nas", false}}, closed: both},
	} {
		cfg := &config.Config{Clusters: []config.Cluster{{Name: "prod", Backup: c.prod}, {Name: "other", Backup: c.other}}}
		inStore(t, func(tx store.Tx) error {
			for i, one := range c.copies {
				at := time.Date(2027, 1, 1+i, 0, 0, 0, 0, time.UTC)
				made := backups.Copy{Place: one.location + "/file", Encrypted: one.isEncrypted, At: at}
				if err := backupstore.Add(tx, backups.Archive{Cluster: one.cluster, At: at, Copies: []backups.Copy{made}}); err != nil {
					return err
				}
			}

			closed, err := ClosedToCopies(tx, cfg, cfg.Clusters[0])
			if !slices.Equal(closed, c.closed) {
				t.Errorf("%s: %q are closed, and not %q", name, closed, c.closed)
			}
			return err
		})
	}
}

func TestPlainSnapshotsGoOnOnlyWhereTheyHaveBegun(t *testing.T) {
	cfg := &config.Config{}
	cfg.Store.Snapshots.To = config.Locations{"/plain", "/encrypted", "/failing", "/new"}
	now := time.Now()
	status := snapshotstore.Status{Locations: map[string]snapshotstore.Location{
		"/plain": {Good: now}, "/encrypted": {Good: now, Encrypted: true}, "/failing": {Failing: now},
	}}

	inStore(t, func(tx store.Tx) error {
		if err := snapshotstore.Put(tx, status); err != nil {
			return err
		}

		closed, err := ClosedToSnapshots(tx, cfg)
		if !slices.Equal(closed, cfg.Store.Snapshots.To[1:]) {
			t.Errorf("%q are closed", closed)
		}
		return err
	})
}
