package store_test

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"alsbot/store"
)

// A store whose file is removed or replaced says so at the next update. What it has can still be read.
func TestLostFile(t *testing.T) {
	copied := func(t *testing.T, from, to string) {
		t.Helper()
		b, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(to, b, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	tests := []struct {
		name string
		lose func(path, older string) error
	}{
		{"removed", func(path, _ string) error { return os.Remove(path) }},
		{"moved away", func(path, _ string) error { return os.Rename(path, path+".x") }},
		{"replaced", func(path, older string) error { return os.Rename(older, path) }},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "a.db")
			s, err := store.OpenBolt(path, store.Ballast(0))
			if err != nil {
				t.Fatal(err)
			}
			put(t, s, "b", "k", "old")
			copied(t, path, path+".older")
			for range 100 {
				put(t, s, "b", "k", "new")
			}
			if err := tt.lose(path, path+".older"); err != nil {
				t.Fatal(err)
			}
			err = s.Update(t.Context(), func(tx store.Tx) error { return tx.Put("b", "k", []byte("lost")) })
			if !errors.Is(err, store.ErrReplaced) || !errors.Is(s.Ready(), store.ErrReplaced) {
				t.Errorf("an update: %v; ready: %v", err, s.Ready())
			}
			if err := s.Snapshot(t.Context(), io.Discard); err != nil {
				t.Errorf("a snapshot is refused: %v", err)
			}
			if err := s.Close(); !errors.Is(err, store.ErrReplaced) {
				t.Errorf("closing: %v", err)
			}
		})
	}
}

// A missing file whose companions are there is no first start: the new store has none of the old
// output. One that was copied to another store stays out of use.
func TestMissingFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.db")
	aside := ""
	lost := store.Lost(func(to string) { aside = to })
	s := open(t, path, lost)
	if err := s.WriteBlob(t.Context(), "out", 0, []byte("x")); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil || aside != "" {
		t.Fatalf("a first start: %v, %q", err, aside)
	}
	if err := os.Rename(path, store.MovedPath(path)); err != nil {
		t.Fatal(err)
	}
	if _, err := store.OpenBolt(path, lost); !errors.Is(err, store.ErrMoved) {
		t.Errorf("moved: %v", err)
	}
	if err := os.Remove(store.MovedPath(path)); err != nil {
		t.Fatal(err)
	}
	s = open(t, path, lost)
	if n, err := s.BlobSize(t.Context(), "out"); n != 0 || err != nil {
		t.Errorf("the new store has %d bytes of the old output, %v", n, err)
	}
	if _, err := os.Stat(filepath.Join(aside, "out")); err != nil {
		t.Error(err)
	}
}

// The command that puts a snapshot back also works where the file is gone, with
// any of its companions or none.
func TestRestoreCommand(t *testing.T) {
	for _, left := range []string{"", ".head", ".output", ".ballast"} {
		t.Run("left"+left, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "it's here.db")
			snapshot := filepath.Join(t.TempDir(), "copy")
			put(t, open(t, snapshot), "b", "k", "v")
			if left != "" {
				if err := os.WriteFile(path+left, nil, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			for range 2 { // the second time, there is a file
				if out, err := exec.Command("sh", "-c", store.RestoreCommand(snapshot, path)).CombinedOutput(); err != nil {
					t.Fatalf("%v: %s", err, out)
				}
				if _, err := os.Stat(path); err != nil {
					t.Error(err)
				}
			}
			if old, err := filepath.Glob(path + ".old-*"); len(old) != 1 {
				t.Errorf("the present file was kept as %q, %v", old, err)
			}
		})
	}
}
