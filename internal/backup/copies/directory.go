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

// directory is a place on the alsbot host. Links are not followed out of it.
type directory string

// PartName returns the name that a file has until it is whole.
func PartName(name string) string { return "." + name + ".part" }

// PartOf returns the name of the whole file that an unfinished one belongs to.
func PartOf(name string) (string, bool) {
	whole, ok := strings.CutSuffix(name, ".part")
	return strings.TrimPrefix(whole, "."), ok && strings.HasPrefix(whole, ".")
}

// Point returns where the filesystem of a directory of the alsbot host is mounted; "" if
// that is /, or if there is no such directory, or if its disk doesn't answer.
func Point(dir string) string {
	found, _ := ask(context.Background(), directory(dir), func() (string, error) { return point(dir), nil }, nil)
	return found
}

// Free is how many bytes we may still write in a directory of this host; -1 when that cannot be known.
func Free(dir string) int64 {
	found, err := ask(context.Background(), directory(dir), func() (int64, error) { return freeIn(dir), nil }, nil)
	if err != nil {
		return -1
	}
	return found
}

// FreeSpace returns the free space, the mount point and the unfinished copies. It fails only if the disk doesn't answer, and leaves
// other faults to the copy.
func (d directory) FreeSpace(ctx context.Context) (model.CopyLocation, error) {
	space, err := ask(ctx, d, func() (model.CopyLocation, error) {
		h := model.CopyLocation{Dir: string(d), Free: freeIn(string(d)), Point: point(string(d))}
		entries, _ := os.ReadDir(string(d))
		for _, entry := range entries {
			whole, isPart := PartOf(entry.Name())
			if !isPart {
				continue
			}
			if info, err := entry.Info(); err == nil && info.Mode().IsRegular() {
				if h.Parts == nil {
					h.Parts = map[string]int64{}
				}
				h.Parts[whole] = info.Size()
			}
		}

		return h, nil
	}, nil)
	if err != nil {
		space.Free = -1
	}

	return space, err
}

func point(dir string) string {
	own, err := os.Stat(dir)
	for dir = filepath.Clean(dir); err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if up, bad := os.Stat(filepath.Dir(dir)); bad != nil || deviceOf(up) != deviceOf(own) {
			return dir
		}
	}
	return ""
}

func deviceOf(info os.FileInfo) uint64 {
	own, _ := info.Sys().(*syscall.Stat_t)
	return uint64(own.Dev) //nolint:unconvert // it has another type elsewhere
}

// within makes a call in the opened directory, with a time limit.
func within[T any](ctx context.Context, d directory, call func(*os.Root) (T, error)) (T, error) {
	return ask(ctx, d, func() (none T, _ error) {
		root, err := d.root()
		if err != nil {
			return none, err
		}
		defer root.Close() //nolint:errcheck // Closing a directory loses no data.
		return call(root)
	}, nil)
}

// change is within for a call without a result.
func (d directory) change(ctx context.Context, call func(*os.Root) error) error {
	_, err := within(ctx, d, func(root *os.Root) (any, error) { return nil, call(root) })
	return err
}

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

// hold locks f until it is closed. It returns an error if another run is writing the file of that name, or has just finished or
// restarted it. On a filesystem without locks, it always succeeds.
func hold(dir *os.Root, f *os.File, name string) error {
	taken := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	mine, err := f.Stat()
	there, bad := dir.Lstat(name)
	if errors.Is(taken, syscall.EWOULDBLOCK) || err != nil || bad != nil || !os.SameFile(mine, there) {
		return fmt.Errorf("another run is writing %s", name)
	}
	return nil
}

// syncDir puts the names in a directory onto the disk.
func syncDir(dir *os.Root) error {
	d, err := dir.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

func (d directory) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	return ask(ctx, d, func() (io.ReadCloser, error) {
		d.touch()
		f, err := os.OpenFile(filepath.Join(string(d), name), os.O_RDONLY|syscall.O_NONBLOCK, 0) // A named pipe must not block.
		if err != nil {
			return nil, fmt.Errorf("opening a copy on the alsbot host: %w", err)
		}
		if _, err := f.Seek(offset, io.SeekStart); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return reader{&guard{ctx: ctx, disk: d, release: f.Close}, f}, nil
	}, func(r io.ReadCloser) { _ = r.Close() })
}

func (d directory) Size(ctx context.Context, name string) (int64, error) {
	info, err := within(ctx, d, func(root *os.Root) (os.FileInfo, error) { return root.Lstat(name) })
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

// Check reads the whole file.
func (d directory) Check(ctx context.Context, name string, c backups.Copy) error {
	return Compare(ctx, d, name, c)
}

func (d directory) Remove(ctx context.Context, name string, c backups.Copy) error {
	if err := d.Check(ctx, name, c); err != nil {
		return err
	}
	return d.RemoveNote(ctx, name)
}

func (d directory) Tidy(ctx context.Context, before time.Time) error {
	return d.change(ctx, func(root *os.Root) error { return removeParts(root, before) })
}

func removeParts(root *os.Root, before time.Time) error {
	list, err := root.Open(".")
	if err != nil {
		return err
	}
	defer list.Close() //nolint:errcheck // it was only read

	names, err := list.Readdirnames(-1)
	for _, name := range names {
		whole, isPart := PartOf(name)
		if !isPart || !backups.OwnCopy(whole) {
			continue
		}
		if info, bad := root.Lstat(name); bad != nil || !info.Mode().IsRegular() || !info.ModTime().Before(before) {
			continue
		}
		if !isHeld(root, name) { // The clock of a file server may be wrong by days.
			err = errors.Join(err, root.Remove(name))
		}
	}

	return err
}

// isHeld reports whether a run is writing a partial file.
func isHeld(root *os.Root, name string) bool {
	f, err := root.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer f.Close() //nolint:errcheck // Nothing was written.
	return hold(root, f, name) != nil
}

// withRemedy adds what to do to an error that says that alsbot may not change a directory.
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
