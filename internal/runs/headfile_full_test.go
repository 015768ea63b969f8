//go:build full

package runs_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// Root can use the store while the bot is down; the bot can read the file
// afterwards.
func TestTheHeadBelongsToTheStoresOwner(t *testing.T) {
	t.Parallel()
	if os.Getuid() != 0 {
		t.Fatal("gives files to another user: needs root")
	}
	dir := t.TempDir()
	path := filepath.Join(dir, "a.db")
	st, err := store.OpenBolt(path, store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })
	const uid, gid = 65534, 65533
	if err := os.Chown(path, uid, gid); err != nil {
		t.Fatal(err)
	}
	note(t, st, "one")
	head := auditlog.HeadFile{Path: filepath.Join(dir, "head"), Store: path}
	if err := head.Keep(t.Context(), st); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(head.Path)
	if err != nil {
		t.Fatal(err)
	}
	if is, ok := info.Sys().(*syscall.Stat_t); !ok || is.Uid != uid || is.Gid != gid || info.Mode().Perm() != 0o600 {
		t.Errorf("it belongs to %d:%d and has mode %v", is.Uid, is.Gid, info.Mode())
	}
}
