package store

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"alsbot/store/crashpoint"
)

// maxGroup limits the updates in one commit, and so how long a commit takes.
const maxGroup = 1024

// writer runs all updates on one goroutine. It takes everything queued, runs
// it in one transaction, commits once and releases the callers. During the
// commit the next group queues up. No caller waits for a timer: a single
// caller pays for one commit, many share one.
type writer struct {
	db      *bolt.DB
	path    string
	file    *os.File // file is the file that db holds open.
	set     settings
	ballast *ballast
	notify  func(buckets map[string]bool)

	mu     sync.Mutex
	queue  []*call
	closed bool
	wake   chan struct{} // wake holds one token while there may be work.
	done   chan struct{}

	broken         atomic.Pointer[error]
	faulted        atomic.Bool // faulted is true if bbolt panicked, and may still hold its locks.
	lastSlowReport time.Time   // lastSlowReport is when a slow commit was last reported. Only the writing goroutine uses it.
}

// call is one Update. Its caller may give up until the writer has claimed the call.
type call struct {
	fn      func(Tx) error
	claimed atomic.Bool // Either the writer claims the call, or its caller does when it gives up.
	err     error
	failed  bool // failed is true once fn has failed, so that it isn't run again.
	done    chan struct{}
}

// newWriter starts the goroutine that runs the updates. It calls notify after each commit, with the buckets that changed.
func newWriter(db *bolt.DB, file *os.File, set settings, b *ballast, notify func(map[string]bool)) *writer {
	w := &writer{db: db, path: db.Path(), file: file, set: set, ballast: b, notify: notify,
		wake: make(chan struct{}, 1), done: make(chan struct{})}
	go w.run()
	return w
}

// Update queues fn for the writer's goroutine, and waits until fn's transaction is committed or has failed. The end of ctx cancels the
// update only while it still waits in the queue.
func (w *writer) Update(ctx context.Context, fn func(Tx) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	c := &call{fn: fn, done: make(chan struct{})}
	if err := w.enqueue(c); err != nil {
		return err
	}

	select {
	case <-c.done:
		return c.err
	case <-ctx.Done():
		if c.claimed.CompareAndSwap(false, true) {
			return ctx.Err()
		}
		<-c.done // The writer has claimed the call and may commit it, so the caller needs the real result.
		return c.err
	}
}

// enqueue queues a call and wakes the writer's goroutine. It returns ErrClosed after stop.
func (w *writer) enqueue(c *call) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return ErrClosed
	}
	w.queue = append(w.queue, c)
	w.signal()
	return nil
}

// signal wakes the writer's goroutine. It never blocks.
func (w *writer) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// stop writes everything queued and ends the writer.
func (w *writer) stop() {
	w.mu.Lock()
	w.closed = true
	w.signal()
	w.mu.Unlock()
	<-w.done
}

// run is the writer's goroutine. It commits the queued calls whenever it is woken, until the writer is stopped.
func (w *writer) run() {
	for range w.wake {
		group, closed := w.take()
		for len(group) > 0 {
			w.commitGroup(group)
			// Let the callers that were just released queue their next updates, so that those join the next group.
			runtime.Gosched()
			group, closed = w.take()
		}

		if closed {
			close(w.done)
			return
		}
	}
}

// take removes up to maxGroup queued updates, and returns those whose callers still wait. It marks them as claimed, so that their callers
// can no longer cancel them. closed is true if the writer was stopped, and the queue is now empty.
func (w *writer) take() (group []*call, closed bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	n := min(len(w.queue), maxGroup)
	for _, c := range w.queue[:n] {
		if c.claimed.CompareAndSwap(false, true) {
			group = append(group, c)
		}
	}

	w.queue = w.queue[n:]
	if len(w.queue) == 0 {
		w.queue = nil
	} else if len(group) == 0 { // All these callers gave up, and run must come back for the rest of the queue.
		w.signal()
	}

	return group, w.closed && len(w.queue) == 0
}

// errExited is the result of every call in a group whose fn ended the writer's
// goroutine, as a test's FailNow does.
var errExited = errors.New("an update of the store has ended its goroutine")

// commitGroup commits several updates in one transaction, and then wakes their callers. It wakes no caller earlier, because the error of
// one update may depend on what another one wrote, which becomes true only with the commit. On a full disk, it deletes the file that
// reserves space for this case (the ballast), and tries again.
func (w *writer) commitGroup(group []*call) {
	err := errExited // This value remains only if a fn ends the goroutine.
	defer func() {
		for _, c := range group {
			if err != nil {
				c.err = err
			}
			close(c.done)
		}
		if errors.Is(err, errExited) { // Replace the goroutine that is ending.
			w.signal()
			go w.run()
		}
	}()

	err = w.write(group)
	if isDiskFull(err) && w.ballast.release() {
		err = w.write(group)
	}
	if err != nil {
		err = w.explain(err)
		return
	}

	w.ballast.refill()
}

// write runs a group of updates in one transaction. If an update fails after it has written, write rolls back and runs the others again
// without it. The error of each update is left in its err. The returned error applies to the whole group.
func (w *writer) write(group []*call) error {
	if err := w.broken.Load(); err != nil {
		return *err
	}

	for _, c := range group {
		c.err = nil
		c.failed = false
	}

	for {
		retry, err := w.attempt(group)
		if err != nil || !retry {
			return err
		}
	}
}

// attempt runs a group of updates in one transaction and commits it, first in the remote store (the primary) if there is one. It skips
// the updates that failed in an earlier attempt. If an update fails after it has written, attempt rolls back and returns retry as true.
func (w *writer) attempt(group []*call) (retry bool, err error) {
	defer func() {
		if v := recover(); v != nil { // This is a panic of bbolt itself. guarded catches those of fn.
			w.faulted.Store(true)
			err = fmt.Errorf("panic in bbolt: %v\n%s", v, debug.Stack())
		}
	}()

	if err := w.checkNotReplaced(); err != nil {
		return false, err
	}
	if err := w.set.checkCurrent(); err != nil {
		return false, err
	}

	btx, err := w.db.Begin(true)
	if err != nil {
		return false, err
	}
	defer func() { _ = btx.Rollback() }() // A rollback has no effect after a commit.

	tx := newTx(btx, w.set)
	defer tx.end()

	for _, c := range group {
		if c.failed {
			continue
		}

		writesBefore := tx.writes
		if c.err = guarded(c.fn, tx); c.err != nil {
			c.failed = true
			if tx.writes > writesBefore {
				return true, nil
			}
		}
	}

	if tx.writes == 0 {
		return false, nil
	}

	crashpoint.Point(crashpoint.BeforeCommit)
	began := time.Now()
	if err := tx.publish(w.set.primary); err != nil {
		return false, err
	}
	if err := btx.Commit(); err != nil {
		return false, err
	}

	w.reportCommit(time.Since(began))
	crashpoint.Point(crashpoint.AfterCommit)
	w.notify(tx.changed)
	return false, nil
}

// checkNotReplaced returns ErrReplaced if the open file was removed or replaced. bbolt would keep writing to it, and the writes would be
// lost. The local copy of a remote store (the primary) is temporary, and isn't checked.
func (w *writer) checkNotReplaced() error {
	if w.set.primary != nil {
		return nil
	}

	atPath, _ := os.Stat(w.path) // A missing file is equal to no other file.
	opened, _ := w.file.Stat()
	if os.SameFile(atPath, opened) {
		return nil
	}
	return fmt.Errorf("%w: %s was removed or replaced. To save the data that alsbot still has, run `alsbot snapshot FILE`. "+
		"Then stop alsbot, put the right store in place, and start it", ErrReplaced, w.path)
}

// reportCommit passes the duration of a commit to the callbacks of the options Committed and Slow.
func (w *writer) reportCommit(commit time.Duration) {
	if w.set.committed != nil {
		w.set.committed(commit)
	}

	const slowCommit = time.Second / 4
	if commit <= slowCommit || w.set.slow == nil {
		return
	}

	const reportInterval = 10 * time.Minute
	if w.lastSlowReport.IsZero() || time.Since(w.lastSlowReport) > reportInterval {
		w.lastSlowReport = time.Now()
		w.set.slow(commit)
	}
}

// guarded runs fn and returns a panic as an error.
func guarded(fn func(Tx) error, tx Tx) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = &PanicError{Value: v, Stack: debug.Stack()}
		}
	}()
	return fn(tx)
}

// explain turns the error of a commit into a message for people. Only a full disk is known to leave the database unchanged. After any
// other error of the disk, the state of the file is unknown, so explain marks the writer as broken, and it writes nothing more.
func (w *writer) explain(err error) error {
	for _, known := range []error{ErrBroken, ErrReplaced, ErrFull, ErrUnavailable, ErrLost} {
		if errors.Is(err, known) {
			return err
		}
	}

	// The file is only a local copy of a remote store, such as etcd.
	if w.set.primary != nil {
		return w.failMirror(err)
	}
	if isDiskFull(err) {
		return fmt.Errorf("%w, nothing was written (%w): make room on the disk of %s", ErrFull, err, w.path)
	}

	err = fmt.Errorf("%w (%w): check the disk of %s, then restart alsbot", ErrBroken, err, w.path)
	w.broken.Store(&err)
	return err
}

// Ready returns nil while the store can take new work. It also checks whether a full disk has free space again, because while alsbot
// accepts no work, there may be no write that would notice.
func (w *writer) Ready() error {
	w.mu.Lock()
	closed := w.closed
	w.mu.Unlock()
	if closed {
		return ErrClosed
	}
	if err := w.broken.Load(); err != nil {
		return *err
	}
	if err := w.checkNotReplaced(); err != nil {
		return err
	}
	// The records are kept in a remote store, so its space counts.
	if w.set.primary != nil {
		return w.set.primary.Ready()
	}

	// The ballast is a file that reserves disk space. While it can't be created again, the disk counts as full.
	w.ballast.refill()
	if w.ballast.released() {
		return fmt.Errorf("%w: make room on the disk of %s", ErrFull, w.path)
	}
	return nil
}

// isDiskFull reports whether err means that the disk is full. It also compares texts, because bbolt keeps only the text of some errors.
func isDiskFull(err error) bool {
	if err == nil {
		return false
	}
	for _, errno := range []error{syscall.ENOSPC, syscall.EDQUOT, syscall.EFBIG} {
		if errors.Is(err, errno) || strings.HasSuffix(err.Error(), errno.Error()) {
			return true
		}
	}
	return errors.Is(err, bolterrors.ErrMaxSizeReached)
}
