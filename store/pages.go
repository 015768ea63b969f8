package store

import (
	"io"
	"os"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"
)

// ReleasePages takes the pages of the database that this process has read out of its resident memory. They stay in the system's
// cache, so reading them again is cheap. Call it now and then while reading much of the store, which otherwise makes the process
// as large as the file.
func ReleasePages(tx Tx) {
	if t, ok := tx.(*boltTx); ok && !t.ended {
		releaseMapped(t.tx.DB().Info().Data, t.tx.Size())
	}
}

// releaseEvery is how often keepReleasing releases the pages. bbolt's check maps about 10 MiB in that time, and more if a busy
// machine delays the release.
const releaseEvery = time.Millisecond

// keepReleasing is ReleasePages for a reader that can't call it, such as bbolt's check. Call stop before the transaction ends.
func keepReleasing(tx *bolt.Tx) (stop func()) {
	start, size, done := tx.DB().Info().Data, tx.Size(), make(chan struct{})
	var releasing sync.WaitGroup
	releasing.Go(func() {
		for tick := time.Tick(releaseEvery); ; {
			select {
			case <-tick:
				releaseMapped(start, size)
			case <-done:
				return
			}
		}
	})
	return func() {
		close(done)
		releasing.Wait()
	}
}

// readAhead reads a file in order, which brings it into the system's cache. bbolt turns reading ahead off: after a reboot, each page
// would be a wait for the disk. An error is left for the reader that follows.
func readAhead(path string) {
	if f, err := os.Open(path); err == nil { //nolint:gosec // the operator's own path
		_, _ = io.Copy(io.Discard, f)
		_ = f.Close()
	}
}
