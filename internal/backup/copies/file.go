package copies

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"github.com/dustin/go-humanize"

	"alsbot/internal/backup"
	"alsbot/internal/model"
)

// file is a copy that is being written to a directory of this host. It has a temporary name until it is complete.
type file struct {
	*os.File
	guard          *guard // Every call on the open file goes through guard.
	dir            *os.Root
	expectedSize   model.Save
	whole          bool       // whole is true if the complete copy already existed.
	off            int64      // off counts the bytes in the file.
	nextSpaceCheck int64      // At this offset, the free space is checked again.
	loose          int64      // loose counts the bytes since the last sync began.
	synced         chan error // synced receives the result of the running sync. It is nil if none runs.
	done           bool
}

// Begin holds the file, so that no other run writes it.
func (d directory) Begin(ctx context.Context, s model.Save) (Draft, error) {
	f := &file{expectedSize: s}
	f.guard = &guard{ctx: ctx, disk: d, release: f.close}
	return ask(ctx, d, func() (_ Draft, err error) {
		if err := d.checkMount(); err != nil {
			return nil, err
		}
		if f.dir, err = d.root(); err != nil {
			return nil, err
		}
		if err := f.open(); err != nil {
			return nil, errors.Join(err, f.dir.Close())
		}
		return f, nil
	}, func(Draft) { _ = f.close() })
}

func (f *file) Write(p []byte) (int, error) { return f.guard.write(f.write, p) }
func (f *file) Keep() error                 { return f.guard.do(f.keep) }
func (f *file) Drop() error                 { return f.guard.do(f.drop) }

// open opens and locks the partial file. If an unencrypted copy of the wanted size already exists, it opens that copy instead.
func (f *file) open() (err error) {
	name := PartName(f.expectedSize.Name)
	if len(f.expectedSize.Recipients) == 0 && !f.expectedSize.Replaces { // An encrypted copy can't be compared, and is replaced.
		if info, err := f.dir.Lstat(f.expectedSize.Name); err == nil {
			name = f.expectedSize.Name
			f.whole = true
			if info.Size() != f.expectedSize.Size {
				return f.other(name)
			}
		}
	}

	if info, err := f.dir.Lstat(name); err == nil && !info.Mode().IsRegular() {
		return f.other(name)
	}
	if f.File, err = f.dir.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return fmt.Errorf("on the alsbot host: %w", withRemedy(err, f.expectedSize.Dir))
	}

	if !f.whole {
		err = hold(f.dir, f.File, name)
	}
	if err == nil && len(f.expectedSize.Recipients) > 0 {
		err = f.Truncate(0)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("on the alsbot host: %w", err), f.Close())
	}

	return nil
}

// other returns the error for an unrelated file that has the copy's name.
func (f *file) other(name string) error {
	return fmt.Errorf("%s on the alsbot host is a different file: move it away", filepath.Join(f.expectedSize.Dir, name))
}

// resume copies the file's present content to sum, and returns its length. Writing continues at that offset.
func (f *file) resume(ctx context.Context, sum io.Writer) (n int64, err error) {
	err = f.guard.do(func() error {
		info, err := f.Stat()
		if err == nil && info.Size() > f.expectedSize.Size {
			err = f.Truncate(f.expectedSize.Size)
		}
		return err
	})
	if err == nil {
		f.off, err = io.CopyBuffer(sum, Unhurried(ctx, reader{f.guard, f.File}), make([]byte, 1<<20))
	}
	if err != nil {
		return 0, fmt.Errorf("reading what is in %s on the alsbot host: %w", f.expectedSize.Dir, err)
	}

	return f.off, nil
}

// restart empties the partial file. It refuses to empty a complete copy that already existed.
func (f *file) restart() error {
	if f.whole {
		return f.other(f.expectedSize.Name)
	}
	f.off = 0
	f.nextSpaceCheck = 0
	_, err := f.Seek(0, io.SeekStart)
	return errors.Join(err, f.Truncate(0))
}

const (
	// syncEvery is how many bytes are gathered for one sync, if the disk keeps up. Little is then left to sync when the copy ends.
	syncEvery = 4 << 20
	// maxLoose is how many bytes may arrive while earlier bytes are synced. Finishing a copy, or shutting down, then waits for at
	// most twice that amount.
	maxLoose = 64 << 20
	// spaceCheckBytes is how many bytes may come before the free space is looked at again: well below
	// what stays free.
	spaceCheckBytes = 16 << 20
)

// write appends bytes. If the disk has no room for the file, the partial file is removed, because others need the disk, including
// alsbot's store.
func (f *file) write(p []byte) (int, error) {
	if f.off >= f.nextSpaceCheck {
		f.nextSpaceCheck = f.off + spaceCheckBytes
		if err := f.checkSpace(); err != nil {
			return 0, errors.Join(err, f.drop())
		}
	}

	n, err := f.File.Write(p)
	f.off += int64(n)
	f.loose += int64(n)
	diskIdle := f.synced == nil || len(f.synced) > 0
	if err == nil && (f.loose >= maxLoose || f.loose >= syncEvery && diskIdle) {
		err = f.awaitSync()
		f.loose = 0
		f.synced = make(chan error, 1)
		go func(done chan<- error) { done <- f.Sync() }(f.synced)
	}

	return n, f.trouble(err)
}

// trouble explains why bytes could not be written.
func (f *file) trouble(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, syscall.EFBIG) {
		return errors.Join(fmt.Errorf("writing on the alsbot host: %w; partial copy removed", err), f.drop())
	}
	if err != nil {
		return fmt.Errorf("writing on the alsbot host: %w", err)
	}
	return nil
}

// checkSpace returns an error if the rest would make the disk too full.
func (f *file) checkSpace() error {
	free := freeIn(f.expectedSize.Dir)
	if still := f.expectedSize.Size - f.off; free >= 0 && free-backup.ReservedSpace < still {
		return fmt.Errorf("%s is free in %s on the alsbot host; the copy needs %s more, and %s must stay free. alsbot removed the partial copy",
			humanize.IBytes(uint64(free)), f.expectedSize.Dir, humanize.IBytes(uint64(still)), humanize.IBytes(backup.ReservedSpace))
	}
	return nil
}

// awaitSync waits for the sync in progress and returns its error.
func (f *file) awaitSync() error {
	if f.synced == nil {
		return nil
	}
	err := <-f.synced
	f.synced = nil
	return err
}

// keep puts the whole file onto the disk and gives it its name.
func (f *file) keep() error {
	if f.whole {
		return nil
	}
	if err := f.trouble(errors.Join(f.awaitSync(), f.Sync())); err != nil {
		return err
	}

	err := hold(f.dir, f.File, PartName(f.expectedSize.Name))
	if err == nil {
		err = f.dir.Rename(PartName(f.expectedSize.Name), f.expectedSize.Name)
	}
	if err == nil {
		err = syncDir(f.dir)
	}
	if err != nil {
		return fmt.Errorf("on the alsbot host: %w", err)
	}

	return f.close()
}

// drop removes the partial file and closes it.
func (f *file) drop() error {
	if f.done {
		return nil
	}
	var err error
	if !f.whole && hold(f.dir, f.File, PartName(f.expectedSize.Name)) == nil {
		err = f.dir.Remove(PartName(f.expectedSize.Name))
	}
	return errors.Join(err, f.close())
}

// close keeps the partial file for a later attempt. A failed sync is harmless, because that attempt reads the file again.
func (f *file) close() error {
	if f.done {
		return nil
	}
	f.done = true
	_ = f.awaitSync()
	return errors.Join(f.Close(), f.dir.Close())
}
