package copies

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"alsbot/internal/backup"
	"alsbot/internal/config"
	"alsbot/internal/model"
)

// halfCopy goes on with a copy of which 4 bytes are there.
func halfCopy(t *testing.T, size int64) (*Writer, *file, string) {
	t.Helper()
	want := model.Save{Dir: t.TempDir(), Name: "x.tgz", Size: size, SHA256: "00"}
	part := filepath.Join(want.Dir, PartName(want.Name))
	if err := os.WriteFile(part, []byte("half"), 0o600); err != nil {
		t.Fatal(err)
	}
	w, err := Create(t.Context(), &config.Config{}, want)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = w.Close() })
	var had strings.Builder
	if n, err := w.Resume(t.Context(), &had); err != nil || n != 4 || had.String() != "half" {
		t.Fatalf("it goes on after %d bytes, %q: %v", n, &had, err)
	}
	return w, w.draft.(*file), part
}

func left(t *testing.T, part string) {
	t.Helper()
	if _, err := os.Stat(part); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("what is left: %v", err)
	}
}

// However large an archive is said to be, it is refused if it doesn't fit, and
// what has come of it goes.
func TestNoRoomForWhatIsClaimed(t *testing.T) {
	for _, size := range []int64{1 << 50, math.MaxInt64 - backup.ReservedSpace, math.MaxInt64 - backup.ReservedSpace + 1, math.MaxInt64 - 1} {
		w, _, part := halfCopy(t, size)
		if _, err := w.Write([]byte("more")); err == nil || !strings.Contains(err.Error(), "alsbot removed the partial copy") {
			t.Errorf("room for %d bytes: %v", size, err)
		}
		left(t, part)
	}
}

// The free space is looked at while a copy comes, not only before.
func TestRoomIsLookedAtWhileWriting(t *testing.T) {
	w, f, part := halfCopy(t, 1<<20)
	if _, err := w.Write([]byte("some")); err != nil {
		t.Fatal(err)
	}
	f.save.Size = 1 << 50 // The copy no longer fits, as if other programs had filled the disk.
	if _, err := w.Write([]byte("some")); err != nil {
		t.Errorf("it is looked at for every few bytes: %v", err)
	}
	f.nextSpaceCheck = f.offset
	if _, err := w.Write([]byte("more")); err == nil {
		t.Error("the free space is not looked at again")
	}
	left(t, part)
}

// A disk that is full ends the copy, and what has come of it goes.
func TestDiskFullWhileWriting(t *testing.T) {
	_, f, part := halfCopy(t, 1<<20)
	if err := f.handleWriteError(&os.PathError{Op: "write", Err: syscall.ENOSPC}); !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "partial copy removed") {
		t.Errorf("it says %v", err)
	}
	left(t, part)
}
