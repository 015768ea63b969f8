package runs_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// A store is the one that alsbot had last if its log has the entry that the file names, whatever
// came after it. An older store, another one, a snapshot without a file, and an unreadable file are
// noticed once.
func TestTheHeadBesideTheStore(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	open := func(name string, entries ...string) store.Store {
		return noted(t, filepath.Join(dir, name), entries...)
	}
	head := auditlog.HeadFile{Path: filepath.Join(dir, "head")}
	st, older, snapshot := open("present", "one", "two"), open("older", "one"), open("snapshot", "one", "snapshot")
	if err := head.Check(t.Context(), st); err != nil {
		t.Errorf("without a file: %v", err)
	}
	if err := head.Check(t.Context(), snapshot); !errors.Is(err, auditlog.ErrHead) {
		t.Errorf("a snapshot without a file: %v", err)
	}
	if err := (auditlog.HeadFile{Path: head.Path, Shared: true}).Check(t.Context(), snapshot); err != nil {
		t.Errorf("another replica took a snapshot: %v", err)
	}
	if err := head.Keep(t.Context(), st); err != nil {
		t.Fatal(err)
	}
	note(t, st, "three") // a kill -9 before the file is written again
	if err := head.Check(t.Context(), st); err != nil {
		t.Errorf("the file lags: %v", err)
	}
	for _, c := range []struct {
		st   store.Store
		want string
	}{{older, "the store is older. Its log ends at entry 1 (one"}, {open("other", "a", "b", "c"), "it is a different store, or it was rewritten"}} {
		for _, err := range []error{head.Check(t.Context(), c.st), head.Keep(t.Context(), c.st)} {
			if !errors.Is(err, auditlog.ErrHead) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("not %q: %v", c.want, err)
			}
		}
	}
	kept, err := os.ReadFile(head.Path)
	if err != nil {
		t.Fatal(err)
	}
	written, err := os.Stat(head.Path)
	if err != nil {
		t.Fatal(err)
	}
	if err := head.Restored(t.Context(), older, "older", func(store.Tx, time.Time) error { return nil }); err != nil {
		t.Fatal(err)
	}
	if err := head.Check(t.Context(), older); err != nil {
		t.Errorf("on record: %v", err)
	}
	// A kill -9 between the entry and the file, or the file of a replica that has stood by since.
	if err := errors.Join(os.WriteFile(head.Path, kept, 0o600), os.Chtimes(head.Path, written.ModTime(), written.ModTime())); err != nil {
		t.Fatal(err)
	}
	if err := head.Check(t.Context(), older); err != nil {
		t.Errorf("on record, and the file not written: %v", err)
	}
	if err := os.WriteFile(head.Path, []byte("12:abc\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := head.Check(t.Context(), st); !errors.Is(err, auditlog.ErrHead) || !strings.Contains(err.Error(), "cannot be read") {
		t.Errorf("an unreadable file: %v", err)
	}
}

// What was written before Follow begins is kept without another change: the
// start, and what a kill -9 came too early for.
func TestTheHeadIsKeptFromTheStart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	st := noted(t, filepath.Join(dir, "a.db"), "one")
	head := auditlog.HeadFile{Path: filepath.Join(dir, "head")}
	follow(t, head, st)
	awaitHead(t, head, 1)
}

// What could not be written is kept as soon as it can, without another change.
func TestTheHeadIsTriedAgain(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	st := noted(t, filepath.Join(dir, "a.db"), "one")
	head := auditlog.HeadFile{Path: filepath.Join(dir, "later", "head")}
	said := follow(t, head, st)
	if err := <-said; err == nil {
		t.Error("no trouble was reported")
	}
	if err := os.Mkdir(filepath.Dir(head.Path), 0o700); err != nil {
		t.Fatal(err)
	}
	awaitHead(t, head, 1)
	if err := <-said; err != nil {
		t.Errorf("its end: %v", err)
	}
}

// follow runs Follow until the test ends, and returns what it reports.
func follow(t *testing.T, head auditlog.HeadFile, st store.Store) <-chan error {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	said, done := make(chan error, 10), make(chan struct{})
	go func() {
		defer close(done)
		_ = head.Follow(ctx, st, func(err error) { said <- err })
	}()
	t.Cleanup(func() {
		stop()
		<-done
	})
	return said
}

func awaitHead(t *testing.T, head auditlog.HeadFile, seq uint64) {
	t.Helper()
	for began := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		kept, err := head.Read()
		if err == nil && kept.Seq == seq {
			return
		}
		if time.Since(began) > time.Minute {
			t.Fatalf("the head is %v, %v", kept, err)
		}
	}
}

// noted opens a store and notes entries in its audit log.
func noted(t *testing.T, path string, actions ...string) store.Store {
	t.Helper()
	st, err := store.OpenBolt(path, store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })
	note(t, st, actions...)
	return st
}

func note(t *testing.T, st store.Store, actions ...string) {
	t.Helper()
	for _, action := range actions {
		if err := st.Update(t.Context(), func(tx store.Tx) error {
			return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: action})
		}); err != nil {
			t.Fatal(err)
		}
	}
}
