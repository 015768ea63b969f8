package copies

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// directory is a location on the alsbot host. Links are not followed out of it.
type directory string

// PartName returns the name that a file has until it is complete.
func PartName(name string) string { return "." + name + ".part" }

// PartOf returns the name of the complete file that an unfinished file belongs to. It reports false for any other name.
func PartOf(name string) (string, bool) {
	whole, ok := strings.CutSuffix(name, ".part")
	return strings.TrimPrefix(whole, "."), ok && strings.HasPrefix(whole, ".")
}

// Point returns where the filesystem of a directory of the alsbot host is mounted. It returns "" if that is /, if there is no such
// directory, or if its disk doesn't answer.
func Point(dir string) string {
	read := func() (string, error) { return mountPointOf(dir), nil }
	point, _ := timedCall(context.Background(), directory(dir), read, nil)
	return point
}

// Free returns how many bytes alsbot may still write in a directory of this host, or -1 if that is unknown.
func Free(dir string) int64 {
	read := func() (int64, error) { return freeIn(dir), nil }
	free, err := timedCall(context.Background(), directory(dir), read, nil)
	if err != nil {
		return -1
	}
	return free
}

// FreeSpace returns the free space, the mount point and the unfinished copies. It fails only if the disk doesn't answer, and Free is
// then -1. Other faults show when a copy is made.
func (d directory) FreeSpace(ctx context.Context) (model.CopyLocation, error) {
	dir := string(d)
	read := func() (model.CopyLocation, error) {
		return model.CopyLocation{Dir: dir, Free: freeIn(dir), Point: mountPointOf(dir), Parts: partSizes(dir)}, nil
	}

	space, err := timedCall(ctx, d, read, nil)
	if err != nil {
		return model.CopyLocation{Free: -1}, err
	}
	return space, nil
}

// partSizes returns the sizes of the unfinished copies in a directory, by the names that they get when they are complete. It returns
// nil if it finds none. It blocks while the disk hangs.
func partSizes(dir string) (sizes map[string]int64) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		finalName, isPart := PartOf(entry.Name())
		if !isPart {
			continue
		}
		info, err := entry.Info()
		if err != nil || !info.Mode().IsRegular() {
			continue
		}

		if sizes == nil {
			sizes = map[string]int64{}
		}
		sizes[finalName] = info.Size()
	}
	return sizes
}

// mountPointOf returns where the filesystem of a directory is mounted, or "" if that is / or the directory can't be read. It walks up
// from dir until the parent is on another device. It has no time limit, and blocks while the disk hangs.
func mountPointOf(dir string) string {
	info, err := os.Stat(dir)
	if err != nil {
		return ""
	}

	for dir = filepath.Clean(dir); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		parent, err := os.Stat(filepath.Dir(dir))
		if err != nil || deviceOf(parent) != deviceOf(info) {
			return dir
		}
	}
	return ""
}

// deviceOf returns the number of the device that contains a file.
func deviceOf(info os.FileInfo) uint64 {
	stat, _ := info.Sys().(*syscall.Stat_t)
	return uint64(stat.Dev) //nolint:unconvert // Dev has another type on other systems.
}

// inRoot opens the directory as an os.Root and makes a call in it. It has a time limit, because the disk may be a mount that hangs.
func inRoot[T any](ctx context.Context, d directory, call func(*os.Root) (T, error)) (T, error) {
	return timedCall(ctx, d, func() (none T, _ error) {
		root, err := d.root()
		if err != nil {
			return none, err
		}
		defer root.Close() //nolint:errcheck // Closing a directory loses no data.
		return call(root)
	}, nil)
}

// change is like inRoot, for a call without a result.
func (d directory) change(ctx context.Context, call func(*os.Root) error) error {
	_, err := inRoot(ctx, d, func(root *os.Root) (any, error) { return nil, call(root) })
	return err
}

// errDirectory marks the failure to open the directory itself, as opposed to a file in it.
var errDirectory = errors.New("the directory on the alsbot host")

// root opens the directory. It blocks while the disk hangs.
func (d directory) root() (*os.Root, error) {
	d.touch()
	root, err := os.OpenRoot(string(d))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errDirectory, err)
	}
	return root, nil
}

// lockPart locks the partial file f, which was opened under a name in dir, until f is closed. It returns an error if another run is
// writing the file of that name, or just finished or restarted it. A filesystem without locks causes no error.
func lockPart(dir *os.Root, f *os.File, name string) error {
	errBusy := fmt.Errorf("another run is writing %s", name)
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		return errBusy
	}

	// Another run may have renamed or removed the file since f was opened.
	opened, err := f.Stat()
	if err != nil {
		return errBusy
	}
	current, err := dir.Lstat(name)
	if err != nil || !os.SameFile(opened, current) {
		return errBusy
	}
	return nil
}

// syncDir flushes the entries of a directory to the disk.
func syncDir(dir *os.Root) error {
	f, err := dir.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Open returns a file's content from an offset on. The opening and each read have a time limit.
func (d directory) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	open := func() (io.ReadCloser, error) {
		d.touch()
		f, err := os.OpenFile(filepath.Join(string(d), name), os.O_RDONLY|syscall.O_NONBLOCK, 0) // A named pipe must not block.
		if err != nil {
			return nil, fmt.Errorf("opening a copy on the alsbot host: %w", err)
		}
		if _, err := f.Seek(offset, io.SeekStart); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return reader{guard: &guard{ctx: ctx, disk: d, release: f.Close}, from: f}, nil
	}

	closeAbandoned := func(r io.ReadCloser) { _ = r.Close() }
	return timedCall(ctx, d, open, closeAbandoned)
}

// Size returns a file's size, or -1 if it isn't a regular file. The error is fs.ErrNotExist only if the directory itself exists.
func (d directory) Size(ctx context.Context, name string) (int64, error) {
	info, err := inRoot(ctx, d, func(root *os.Root) (os.FileInfo, error) { return root.Lstat(name) })
	if errors.Is(err, errDirectory) {
		return 0, errors.New(err.Error()) // Hide fs.ErrNotExist, because an unmounted directory has not lost its files.
	}
	if err != nil {
		return 0, err
	}
	if !info.Mode().IsRegular() {
		return -1, nil
	}

	return info.Size(), nil
}

// Check reads the whole file, and returns ErrOther if it isn't the recorded copy.
func (d directory) Check(ctx context.Context, name string, c backups.Copy) error {
	return Compare(ctx, d, name, c)
}

// Remove removes a file, after it checked that the file is still the recorded copy.
func (d directory) Remove(ctx context.Context, name string, c backups.Copy) error {
	if err := d.Check(ctx, name, c); err != nil {
		return err
	}
	return d.RemoveNote(ctx, name)
}

// Tidy removes the unfinished copies that were last written before a time.
func (d directory) Tidy(ctx context.Context, before time.Time) error {
	return d.change(ctx, func(root *os.Root) error { return removeParts(root, before) })
}

// removeParts removes the unfinished files of alsbot's copies that were last written before a time, unless a run is still writing them.
// It tries every file that it could list, and returns all errors.
func removeParts(root *os.Root, before time.Time) error {
	dir, err := root.Open(".")
	if err != nil {
		return err
	}
	defer dir.Close() //nolint:errcheck // The directory was only read.

	names, err := dir.Readdirnames(-1)
	errs := []error{err}
	for _, name := range names {
		// The age alone proves nothing, because the clock of a file server may be wrong by days.
		if isOldPart(root, name, before) && !isBeingWritten(root, name) {
			errs = append(errs, root.Remove(name))
		}
	}
	return errors.Join(errs...)
}

// isOldPart reports whether a file is the unfinished file of one of alsbot's copies, and was last written before a time.
func isOldPart(root *os.Root, name string, before time.Time) bool {
	finalName, isPart := PartOf(name)
	if !isPart || !backups.OwnCopy(finalName) {
		return false
	}

	info, err := root.Lstat(name)
	if err != nil {
		return false
	}
	return info.Mode().IsRegular() && info.ModTime().Before(before)
}

// isBeingWritten reports whether a run is writing a partial file.
func isBeingWritten(root *os.Root, name string) bool {
	f, err := root.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer f.Close() //nolint:errcheck // Nothing was written.
	return lockPart(root, f, name) != nil
}

// withRemedy adds the fix to an error that says that alsbot may not change a directory. It returns any other error unchanged.
func withRemedy(err error, dir string) error {
	switch {
	case errors.Is(err, syscall.EROFS):
		return fmt.Errorf("%s is on a %w. Mount it for writing. If it is read-only just for alsbot's service, "+
			"`sudo alsbot check` shows the fix", dir, syscall.EROFS)
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("%w. Make alsbot's user the owner of %s", err, dir)
	}
	return err
}
