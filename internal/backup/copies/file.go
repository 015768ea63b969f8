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
	save           model.Save // save describes the copy that is expected.
	preexisting    bool       // preexisting is true if a file with the copy's final name and size already existed.
	offset         int64      // offset counts the bytes in the file.
	nextSpaceCheck int64      // At this offset, the free space is checked again.
	unsynced       int64      // unsynced counts the bytes since the last sync began.
	syncResult     chan error // syncResult receives the result of the running sync. It is nil if none runs.
	closed         bool
}

// Begin starts to write a backup's copy in the directory. It opens the copy under a temporary name and locks it, so that no other run
// writes it. It fails if the directory's disk isn't mounted or doesn't answer.
func (d directory) Begin(ctx context.Context, save model.Save) (Draft, error) {
	f := &file{save: save}
	f.guard = &guard{ctx: ctx, disk: d, release: f.close}
	open := func() (_ Draft, err error) {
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
	}

	closeAbandoned := func(Draft) { _ = f.close() }
	return timedCall(ctx, d, open, closeAbandoned)
}

func (f *file) Write(p []byte) (int, error) { return f.guard.write(f.write, p) }
func (f *file) Keep() error                 { return f.guard.do(f.keep) }
func (f *file) Drop() error                 { return f.guard.do(f.drop) }

// open opens and locks the temporary file into which a backup's copy is written. If an unencrypted copy of the expected size already
// exists, it opens that copy instead, so that the caller can compare its content.
func (f *file) open() (err error) {
	name := PartName(f.save.Name)

	// An encrypted copy can't be compared, and is replaced. So is a copy that is known to be damaged.
	mayReuse := len(f.save.Recipients) == 0 && !f.save.Replaces
	if mayReuse {
		if info, err := f.dir.Lstat(f.save.Name); err == nil {
			name = f.save.Name
			f.preexisting = true
			if info.Size() != f.save.Size {
				return f.otherFileError(name)
			}
		}
	}

	if info, err := f.dir.Lstat(name); err == nil && !info.Mode().IsRegular() {
		return f.otherFileError(name)
	}
	if f.File, err = f.dir.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return fmt.Errorf("on the alsbot host: %w", withRemedy(err, f.save.Dir))
	}

	if f.preexisting {
		return nil
	}
	if err := f.claimPart(); err != nil {
		return errors.Join(fmt.Errorf("on the alsbot host: %w", err), f.Close())
	}
	return nil
}

// claimPart locks the open partial file. It empties the file of an encrypted copy, because such a copy can't be resumed.
func (f *file) claimPart() error {
	if err := lockPart(f.dir, f.File, PartName(f.save.Name)); err != nil {
		return err
	}
	if len(f.save.Recipients) > 0 {
		return f.Truncate(0)
	}
	return nil
}

// otherFileError returns the error for an unrelated file that has the copy's name.
func (f *file) otherFileError(name string) error {
	return fmt.Errorf("%s on the alsbot host is a different file: move it away", filepath.Join(f.save.Dir, name))
}

// resume continues an interrupted copy. It feeds the bytes that are already in the file to the hash sum, and returns their number.
// Writing continues at that offset.
func (f *file) resume(ctx context.Context, sum io.Writer) (n int64, err error) {
	explain := func(err error) error {
		return fmt.Errorf("reading what is in %s on the alsbot host: %w", f.save.Dir, err)
	}

	if err := f.guard.do(f.trimToSize); err != nil {
		return 0, explain(err)
	}

	content := WithContext(ctx, reader{guard: f.guard, from: f.File})
	f.offset, err = io.CopyBuffer(sum, content, make([]byte, readBufferSize))
	if err != nil {
		return 0, explain(err)
	}
	return f.offset, nil
}

// trimToSize cuts off the bytes beyond the expected size of the copy.
func (f *file) trimToSize() error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if info.Size() > f.save.Size {
		return f.Truncate(f.save.Size)
	}
	return nil
}

// restart empties the partial file. It refuses to empty a complete copy that already existed.
func (f *file) restart() error {
	if f.preexisting {
		return f.otherFileError(f.save.Name)
	}

	f.offset = 0
	f.nextSpaceCheck = 0
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}
	return f.Truncate(0)
}

const (
	// syncEvery is how many bytes are gathered for one sync, if the disk keeps up. Little is then left to sync when the copy ends.
	syncEvery = 4 << 20
	// maxUnsynced is how many bytes may arrive while earlier bytes are synced. Finishing a copy, or shutting down, then waits for at
	// most twice that amount.
	maxUnsynced = 64 << 20
	// spaceCheckBytes is how many bytes may arrive before the free space is checked again. It is well below backup.ReservedSpace.
	spaceCheckBytes = 16 << 20
)

// write appends bytes, and syncs them in the background. If the disk has no space for the file, write removes the partial file, because
// others need the disk, including alsbot's store.
func (f *file) write(p []byte) (int, error) {
	if f.offset >= f.nextSpaceCheck {
		f.nextSpaceCheck = f.offset + spaceCheckBytes
		if err := f.checkSpace(); err != nil {
			return 0, errors.Join(err, f.drop())
		}
	}

	n, err := f.File.Write(p)
	f.offset += int64(n)
	f.unsynced += int64(n)
	if err != nil {
		return n, f.handleWriteError(err)
	}

	// No sync is running, or its result is already waiting.
	isDiskIdle := f.syncResult == nil || len(f.syncResult) > 0
	maySync := isDiskIdle && f.unsynced >= syncEvery
	mustSync := f.unsynced >= maxUnsynced
	if maySync || mustSync {
		return n, f.handleWriteError(f.startSync())
	}
	return n, nil
}

// startSync waits for the previous sync, and starts the next one in the background. It returns the error of the previous sync.
func (f *file) startSync() error {
	previousErr := f.awaitSync()

	result := make(chan error, 1)
	f.unsynced = 0
	f.syncResult = result
	go func() { result <- f.Sync() }()
	return previousErr
}

// handleWriteError explains why bytes could not be written, and returns nil for nil. If the disk has no space for them, it also removes
// the partial file.
func (f *file) handleWriteError(err error) error {
	if err == nil {
		return nil
	}

	isOutOfSpace := errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, syscall.EFBIG)
	if isOutOfSpace {
		return errors.Join(fmt.Errorf("writing on the alsbot host: %w; partial copy removed", err), f.drop())
	}
	return fmt.Errorf("writing on the alsbot host: %w", err)
}

// checkSpace returns an error if the rest of the copy would leave less than backup.ReservedSpace free on the disk. The error says that
// the partial copy was removed, so the caller must remove it.
func (f *file) checkSpace() error {
	free := freeIn(f.save.Dir) // -1 if unknown
	needed := f.save.Size - f.offset
	if free >= 0 && free-backup.ReservedSpace < needed {
		return fmt.Errorf("%s is free in %s on the alsbot host; the copy needs %s more, and %s must stay free. alsbot removed the partial copy",
			humanize.IBytes(uint64(free)), f.save.Dir, humanize.IBytes(uint64(needed)), humanize.IBytes(backup.ReservedSpace))
	}
	return nil
}

// awaitSync waits for the sync in progress and returns its error.
func (f *file) awaitSync() error {
	if f.syncResult == nil {
		return nil
	}
	err := <-f.syncResult
	f.syncResult = nil
	return err
}

// keep flushes the complete file to the disk, gives it its final name, and closes it.
func (f *file) keep() error {
	if f.preexisting {
		return nil
	}

	// Either of the two syncs may be the one that finds the disk full, so both errors count.
	if err := errors.Join(f.awaitSync(), f.Sync()); err != nil {
		return f.handleWriteError(err)
	}
	if err := f.renameToFinal(); err != nil {
		return fmt.Errorf("on the alsbot host: %w", err)
	}
	return f.close()
}

// renameToFinal gives the partial file its final name, provided that no other run took it over, and flushes that change to the disk.
func (f *file) renameToFinal() error {
	part := PartName(f.save.Name)
	if err := lockPart(f.dir, f.File, part); err != nil {
		return err
	}
	if err := f.dir.Rename(part, f.save.Name); err != nil {
		return err
	}
	return syncDir(f.dir)
}

// drop removes the partial file and closes it. It removes neither a copy that already existed, nor a file that another run took over.
func (f *file) drop() error {
	if f.closed {
		return nil
	}

	part := PartName(f.save.Name)
	ownsPart := !f.preexisting && lockPart(f.dir, f.File, part) == nil
	if !ownsPart {
		return f.close()
	}
	return errors.Join(f.dir.Remove(part), f.close())
}

// close closes the file, and leaves it for a later attempt. A failed sync is harmless, because that attempt reads the file again.
func (f *file) close() error {
	if f.closed {
		return nil
	}
	f.closed = true
	_ = f.awaitSync()
	return errors.Join(f.Close(), f.dir.Close())
}
