package copies

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"alsbot/backups"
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
// that is /, or if there is no such directory.
func Point(dir string) string {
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

// diskLimit is how long a disk of the alsbot host may take to answer.
const diskLimit = 10 * time.Second

// answers returns an error if the disk of a directory hangs, as a network mount does when its server is down. Any other call on
// that disk would block until the server is back.
func answers(dir string) error {
	done := make(chan struct{})
	go func() {
		var fs syscall.Statfs_t
		_ = syscall.Statfs(dir, &fs) // Only a hang matters here. Later calls report other errors.
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-time.After(diskLimit):
		return fmt.Errorf("the disk of %s on the alsbot host doesn't answer", dir)
	}
}

func (d directory) root() (*os.Root, error) {
	if err := answers(string(d)); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(string(d))
	if err != nil {
		return nil, fmt.Errorf("the directory on the alsbot host: %w", err)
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

func (d directory) Open(_ context.Context, name string, offset int64) (io.ReadCloser, error) {
	if err := answers(string(d)); err != nil {
		return nil, err
	}
	f, err := os.Open(filepath.Join(string(d), name))
	if err != nil {
		return nil, fmt.Errorf("opening a copy on the alsbot host: %w", err)
	}
	if _, err := f.Seek(offset, io.SeekStart); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

func (d directory) Size(_ context.Context, name string) (int64, error) {
	root, err := d.root()
	if err != nil {
		return 0, errors.New(err.Error()) // Hide fs.ErrNotExist, because an unmounted directory has not lost its files.
	}
	defer root.Close() //nolint:errcheck // it was only read
	info, err := root.Lstat(name)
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
	f, err := d.Open(ctx, name, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	sum := sha256.New()
	n, err := io.CopyBuffer(sum, Unhurried(ctx, f), make([]byte, 1<<20))
	if err != nil {
		return fmt.Errorf("reading %s on the alsbot host: %w", c.Place, err)
	}
	if n != c.Size || hex.EncodeToString(sum.Sum(nil)) != c.SHA256 {
		return fmt.Errorf("%s on the alsbot host: %w: move it away", c.Place, ErrOther)
	}
	return nil
}

func (d directory) Remove(ctx context.Context, name string, c backups.Copy) error {
	if err := d.Check(ctx, name, c); err != nil {
		return err
	}
	return withRemedy(os.Remove(filepath.Join(string(d), name)), string(d))
}

func (d directory) Tidy(_ context.Context, before time.Time) error {
	root, err := d.root()
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // what counts are the removals
	list, err := root.Open(".")
	if err != nil {
		return err
	}
	defer list.Close() //nolint:errcheck // it was only read
	entries, err := list.ReadDir(-1)
	for _, entry := range entries {
		info, bad := entry.Info()
		whole, isPart := PartOf(entry.Name())
		if !isPart || bad != nil || !backups.OwnCopy(whole) {
			continue
		}
		if !info.Mode().IsRegular() || !info.ModTime().Before(before) {
			continue
		}
		err = errors.Join(err, root.Remove(entry.Name()))
	}
	return err
}

func (d directory) Try(context.Context) error {
	f, err := os.CreateTemp(string(d), ".alsbot-check-")
	if err == nil {
		err = errors.Join(f.Close(), os.Remove(f.Name()))
	}
	return err
}

// withRemedy adds what to do to an error that says that alsbot may not change a directory.
func withRemedy(err error, dir string) error {
	switch {
	case errors.Is(err, syscall.EROFS):
		return fmt.Errorf("%s is on a %w. Under systemd, add ReadWritePaths=%[1]s with `systemctl edit alsbot`, and restart alsbot",
			dir, syscall.EROFS)
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("%w. Make alsbot's user the owner of %s", err, dir)
	}
	return err
}
