package app_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/app"
	"alsbot/internal/config"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

func TestOwnership(t *testing.T) {
	const path = "/var/lib/als bot/alsbot.db"
	refused := fmt.Errorf("opening the store: %w", &fs.PathError{Op: "open", Path: path + ".lock", Err: fs.ErrPermission})
	for _, tt := range []struct {
		err  error
		uid  int
		want string // expected end of the text
	}{
		{refused, 0, `alsbot.db.lock: permission denied. This ran as root. If that is the bot's user, run ` + "`chown -R root: '/var/lib/als bot/alsbot.db'*`" + ` as root. If not, run this as the bot's user`},
		{refused, 1 << 30, `This ran as uid 1073741824. If that is the bot's user, run ` + "`chown -R 1073741824: '/var/lib/als bot/alsbot.db'*`" + ` as root. If not, run this as the bot's user`},
		{fs.ErrNotExist, 0, fs.ErrNotExist.Error()},
	} {
		got := app.Ownership(tt.err, path, tt.uid)
		if !errors.Is(got, tt.err) || !strings.HasSuffix(got.Error(), tt.want) {
			t.Errorf("%v", got)
		}
	}
	if err := app.Ownership(nil, path, 0); err != nil {
		t.Error(err)
	}
}

// What only reads the store of a stopped bot leaves it to the version that wrote it.
func TestACopyOfAnEarlierStore(t *testing.T) {
	t.Parallel()
	cfg := &config.Config{}
	cfg.Store.Engine, cfg.Store.Path = "bolt", filepath.Join(t.TempDir(), "alsbot.db")
	st, err := store.OpenBolt(cfg.Store.Path, store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	if err := st.Close(); err != nil {
		t.Fatal(err)
	}
	before, err := os.ReadFile(cfg.Store.Path)
	if err != nil {
		t.Fatal(err)
	}
	if st, err = app.OpenCopy(cfg); err != nil {
		t.Fatal(err)
	}
	if _, err := app.VerifyAudit(t.Context(), cfg, st, auditlog.AuditHead{}); err != nil {
		t.Error(err)
	}
	if err := st.Close(); err != nil {
		t.Error(err)
	}
	if n, err := store.Schema(t.Context(), cfg.Store.Path); n != 0 || err != nil {
		t.Errorf("schema %d, %v", n, err)
	}
	if after, err := os.ReadFile(cfg.Store.Path); err != nil || !bytes.Equal(before, after) {
		t.Errorf("the file has changed: %v", err)
	}
}
