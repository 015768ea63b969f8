package store

import (
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// ballast is a file that only reserves disk space. When the disk is full, the store deletes the file. The freed space is enough to
// record the runs in progress, and to delete old runs (a delete in bbolt needs space too). The store then isn't Ready for new work
// until it can reserve the ballast again.
type ballast struct {
	path string
	size int64 // A size of 0 means no ballast.

	mu    sync.Mutex
	gone  bool      // gone is true while the space isn't reserved.
	tried time.Time // tried is the time of the last call of fill or release.
}

// fill creates the ballast, a file that reserves space which the store can free when the disk is full. If the disk lacks the space, fill
// removes what is left of the file, and sets b.gone.
func (b *ballast) fill() {
	if b.size <= 0 {
		return
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	b.tried = time.Now()
	b.gone = b.reserve() != nil
	if b.gone {
		_ = os.Remove(b.path)
	}
}

// reserve creates the file, unless it exists with the right size. It requires a quarter more free space than the ballast takes.
func (b *ballast) reserve() error {
	if info, err := os.Stat(b.path); err == nil && info.Size() == b.size {
		return nil
	}

	var fs unix.Statfs_t
	if err := unix.Statfs(filepath.Dir(b.path), &fs); err != nil {
		return err
	}
	if space := int64(fs.Bavail) * int64(fs.Bsize); space < b.size+b.size/4 { //nolint:unconvert // types differ between systems
		return unix.ENOSPC
	}

	f, err := os.OpenFile(b.path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()

	return allocate(f, b.size)
}

// release deletes the ballast, the file that reserves space for a full disk. It reports whether that freed any space.
func (b *ballast) release() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.size <= 0 || b.gone {
		return false
	}

	b.gone = true
	b.tried = time.Now()
	return os.Remove(b.path) == nil
}

// refillInterval is the longest time until the store notices that the disk has free space again.
const refillInterval = 10 * time.Second

// refill tries to reserve disk space again after a full disk made the store give it up. It tries at most once every refillInterval.
func (b *ballast) refill() {
	b.mu.Lock()
	due := b.gone && time.Since(b.tried) > refillInterval
	b.mu.Unlock()
	if due {
		b.fill()
	}
}

// released reports whether the ballast is missing, which means that the disk is full or nearly full.
func (b *ballast) released() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.gone
}
