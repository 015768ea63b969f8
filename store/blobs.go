package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"

	"alsbot/store/crashpoint"
)

// blobDir keeps each blob in a file of its own. Every call opens and closes the file, which takes a hundredth of the time of a sync.
type blobDir struct {
	dir    string
	closed atomic.Bool
	// freeSpace frees some space on a full disk, and reports whether it could.
	freeSpace func() bool
}

// OpenOutput keeps blobs in files in dir, which it creates.
func OpenOutput(dir string) (Output, error) { return openBlobDir(dir) }

// openBlobDir opens the directory that keeps long output in one file per blob, and creates the directory if necessary.
func openBlobDir(dir string) (*blobDir, error) {
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}

	// These syncs make two things durable: the names of files that were created just before a crash, and the directory's own name.
	// Each sync is tried, even if the other fails.
	if err := errors.Join(syncPath(dir), syncPath(filepath.Dir(dir))); err != nil {
		return nil, err
	}
	return &blobDir{dir: dir, freeSpace: func() bool { return false }}, nil
}

func (d *blobDir) MaxBlob() int64 { return math.MaxInt64 }

func (d *blobDir) Close() error {
	d.closed.Store(true)
	return nil
}

// file returns the path of a blob. It fails if ctx has ended, the store is closed, or the name is invalid.
func (d *blobDir) file(ctx context.Context, name string) (string, error) {
	if err := ctx.Err(); err != nil {
		return "", err
	}
	if d.closed.Load() {
		return "", ErrClosed
	}
	if err := CheckBlobName(name); err != nil {
		return "", err
	}
	return filepath.Join(d.dir, name), nil
}

// CheckBlobName returns an error if Blobs refuses the name.
func CheckBlobName(name string) error {
	const maxLength = 200
	hasValidLength := name != "" && len(name) <= maxLength
	isPlainFileName := !strings.HasPrefix(name, ".") && !strings.ContainsAny(name, "/\x00")
	if !hasValidLength || !isPlainFileName {
		return fmt.Errorf("%q isn't a name for a blob: 1 to 200 bytes, no dot in front, no slash, no NUL", name)
	}
	return nil
}

// WriteBlob writes p at offset, and syncs it. On a full disk, it frees the reserved space and tries once more.
func (d *blobDir) WriteBlob(ctx context.Context, name string, offset int64, p []byte) error {
	path, err := d.file(ctx, name)
	if err != nil {
		return err
	}

	err = d.writeAndSync(path, offset, p)
	if isDiskFull(err) && d.freeSpace() {
		err = d.writeAndSync(path, offset, p)
	}

	if isDiskFull(err) {
		return fmt.Errorf("writing output %s: %w (%w): make room on the disk of %s", name, ErrFull, err, d.dir)
	}
	if err != nil {
		return fmt.Errorf("writing output %s: %w", name, err)
	}
	return nil
}

// writeAndSync writes p at offset into the file at path, which it creates if necessary, and makes the bytes durable.
func (d *blobDir) writeAndSync(path string, offset int64, p []byte) (err error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	info, err := f.Stat()
	if err != nil {
		return err
	}
	if offset < 0 || offset > info.Size() {
		return fmt.Errorf("offset %d is not within its %d bytes", offset, info.Size())
	}

	// A crash point does nothing in production. Tests kill the process there.
	crashpoint.Point(crashpoint.BeforeBlob)
	if _, err := f.WriteAt(p, offset); err != nil {
		return err
	}
	if err := fdatasync(f); err != nil {
		return err
	}

	crashpoint.Point(crashpoint.AfterBlob)
	if offset == 0 { // The file may be new, and its name must be durable too.
		return syncPath(d.dir)
	}
	return nil
}

// ReadBlob reads up to len(p) bytes at offset. It returns io.EOF only if there are no bytes there. A missing blob counts as empty.
func (d *blobDir) ReadBlob(ctx context.Context, name string, offset int64, p []byte) (int, error) {
	path, err := d.file(ctx, name)
	if err != nil {
		return 0, err
	}
	if offset < 0 {
		return 0, fmt.Errorf("reading output %s: offset %d is negative", name, offset)
	}

	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, io.EOF
	}
	if err != nil {
		return 0, fmt.Errorf("reading output %s: %w", name, err)
	}
	defer func() { _ = f.Close() }()

	n, err := f.ReadAt(p, offset)
	switch {
	case errors.Is(err, io.EOF) && n > 0:
		return n, nil
	case errors.Is(err, io.EOF):
		return 0, io.EOF
	case err != nil:
		return n, fmt.Errorf("reading output %s: %w", name, err)
	}

	return n, nil
}

// BlobSize returns the length of a blob, or 0 if the blob doesn't exist.
func (d *blobDir) BlobSize(ctx context.Context, name string) (int64, error) {
	path, err := d.file(ctx, name)
	if err != nil {
		return 0, err
	}

	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("reading output %s: %w", name, err)
	}
	return info.Size(), nil
}

// DeleteBlob deletes a blob, if it exists. It doesn't wait for the disk, so the blob may be back after a power cut.
func (d *blobDir) DeleteBlob(ctx context.Context, name string) error {
	path, err := d.file(ctx, name)
	if err != nil {
		return err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("deleting output %s: %w", name, err)
	}
	return nil
}
