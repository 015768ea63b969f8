package releases

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/runs"
	"alsbot/store"
)

// frozenStore was written by commit 35eb07e6, which stores as 1.0.0 does. Its config had a freeze from 2020 to 2099. That freeze
// was ended on @prod, and then both clusters were frozen by hand.
const frozenStore = "freezes-schema-2.db.gz"

func TestFreezesOfSchema2StillHold(t *testing.T) {
	db := unzipped(t, frozenStore)
	before := stored(t, db)
	st, err := store.OpenBolt(db, store.Ballast(0), store.Migrations(runs.Migrations()...))
	if err != nil {
		t.Fatal(err)
	}
	cfg := &config.Config{Freezes: []config.Freeze{{From: "2020-01-01", To: "2099-12-31", Reason: "audit"}}}
	const audit = "frozen until Fri 2100-01-01 00:00 UTC by the config: `audit`, backups true"
	for cluster, want := range map[string][]string{
		"prod":  {"frozen until Sun 2098-06-01 08:00 UTC by @ann: `closing`, backups true"},
		"fresh": {audit, "frozen until Fri 2097-03-01 00:00 UTC by @ann: `demo`, backups false"},
	} {
		for range 2 { // The second round finds that each freeze could be ended by its ID.
			if got := endFreezes(t, st, cfg, cluster); !slices.Equal(got, want) {
				t.Errorf("@%s has %q, want %q", cluster, got, want)
			}
			want = nil
		}
	}
	if err := st.Close(); err != nil {
		t.Fatal(err)
	}
	for _, lost := range before.losses(stored(t, db)) {
		if !slices.Contains(rewritten, lost.bucket) {
			t.Errorf("after the migrations, %s", lost)
		}
	}
}

// endFreezes ends every freeze that a cluster has in 2030, and describes each.
func endFreezes(t *testing.T, st store.Store, cfg *config.Config, cluster string) (ended []string) {
	t.Helper()
	err := st.Update(t.Context(), func(tx store.Tx) error {
		all, err := report.FreezesAt(tx, cfg, config.Cluster{Name: cluster, Zone: "UTC"}, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
		for _, f := range all {
			if f.ID == "" {
				t.Errorf("no button can name this freeze of @%s: %s", cluster, f)
			}
			ended, err = append(ended, fmt.Sprintf("%s, backups %t", f, f.Backups)), errors.Join(err, report.EndFreeze(tx, cluster, f))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return ended
}

// unzipped writes the contents of a gzip file to a temporary file, and returns its path.
func unzipped(t *testing.T, file string) string {
	t.Helper()
	zipped, err := gzip.NewReader(strings.NewReader(text(t, file)))
	if err != nil {
		t.Fatal(err)
	}
	var whole bytes.Buffer
	_, err = io.Copy(&whole, io.LimitReader(zipped, 64<<20))
	path := filepath.Join(t.TempDir(), "alsbot.db")
	if err := errors.Join(err, os.WriteFile(path, whole.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}
