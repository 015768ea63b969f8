package copies_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

func read(t *testing.T, file string) (copies.ReadResult, error) {
	t.Helper()
	return copies.Read(t.Context(), &config.Config{}, config.Cluster{}, backups.Copy{Place: file})
}

// What is not there differs from what can't be reached.
func TestReadLooksAtThePlace(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	// The disk may be away that was mounted here.
	if found, err := copies.Read(t.Context(), &config.Config{}, config.Cluster{}, backups.Copy{Place: filepath.Join(dir, "x.tgz"), Mounted: true}); err == nil || !strings.Contains(err.Error(), "nothing is mounted at "+dir) {
		t.Errorf("not mounted: %+v, %v", found, err)
	}
	if found, err := read(t, filepath.Join(dir, "x.tgz")); err != nil || found.State != copies.Missing {
		t.Errorf("no file: %+v, %v", found, err)
	}
	if found, err := read(t, dir); err != nil || found.State != copies.Other {
		t.Errorf("a directory: %+v, %v", found, err)
	}
	fifo := filepath.Join(dir, "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	if found, err := read(t, fifo); err != nil || found.State != copies.Other {
		t.Errorf("a fifo: %+v, %v", found, err)
	}
	if found, err := read(t, filepath.Join(dir, "absent", "x.tgz")); err == nil {
		t.Errorf("no directory: %+v", found)
	}
	file := filepath.Join(dir, "y.tgz")
	if err := os.WriteFile(file, archive, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if found, err := copies.Read(ctx, &config.Config{}, config.Cluster{}, backups.Copy{Place: file}); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %+v, %v", found, err)
	}
}

// A damaged copy is damaged, also if it is encrypted.
func TestReadFindsDamageInWhatIsEncrypted(t *testing.T) {
	t.Parallel()
	identity, recipient := newKey(t)
	cluster := config.Cluster{Name: "prod", Backup: config.Backup{AgeIdentity: identity}}
	for _, at := range []int{0, 400, -1} { // the head, and what follows
		c := store(t, &config.Config{}, model.Save{Dir: t.TempDir(), Name: name, Size: int64(len(archive)), SHA256: sum(archive), Run: "k3v9t2", Recipients: []string{recipient}})
		b, err := os.ReadFile(c.Place)
		if err != nil {
			t.Fatal(err)
		}
		b[(at+len(b))%len(b)] ^= 4
		if err := os.WriteFile(c.Place, b, 0o600); err != nil {
			t.Fatal(err)
		}
		if found, err := copies.Read(t.Context(), &config.Config{}, cluster, c); err != nil || found.State != copies.Damaged {
			t.Errorf("byte %d: %+v, %v", at, found, err)
		}
	}
}
