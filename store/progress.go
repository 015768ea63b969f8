package store

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"syscall"
	"time"
)

// This file distinguishes a slow disk from a damaged file. A reader that loops uses the processor, and a reader that waits for the disk
// doesn't. So only processor time and memory can show damage, and the time on the clock never does.

var (
	// workPerGiB is how much processor time a check may use. It needs about a second.
	workPerGiB = 10 * time.Second
	// leastHeap is how much memory the check of a small file may use.
	leastHeap int64 = 64 << 20
	// stallLimit is how long the disk may deliver nothing.
	stallLimit = 5 * time.Minute
	// logEvery is how often the log shows the progress of a slow check.
	logEvery = 10 * time.Second
)

// workLimit returns how much processor time the check of a file of size bytes may use: workPerGiB, and the same again for each whole GiB.
func workLimit(size int64) time.Duration {
	wholeGiB := size >> 30
	return time.Duration(1+wholeGiB) * workPerGiB
}

// endlessLoop describes the damage of a file whose check exceeds its limit of processor time or memory.
const endlessLoop = "reading it goes round in a circle"

// limitWork makes this child process end if a damaged database at path sends it into a loop. bucket names the bucket to read, or the
// kind of check. The kernel enforces a limit of processor time. A loop that allocates could reach the service's memory limit first, so
// the heap is limited too, to a size that no intact file needs.
func limitWork(path, bucket string) {
	info, err := os.Stat(path) //nolint:gosec // The path of the store comes from the config.
	if err != nil {
		return
	}

	seconds := uint64(workLimit(info.Size()).Seconds())
	_ = syscall.Setrlimit(syscall.RLIMIT_CPU, &syscall.Rlimit{Cur: seconds, Max: seconds}) // A lower limit may be set already.

	maxHeap := leastHeap + info.Size()/8
	if !isCheck(bucket) { // The records of one bucket are copied into the answer.
		maxHeap += 8 * info.Size()
	}

	debug.SetMemoryLimit(2 * maxHeap)
	watchHeap(uint64(maxHeap))
}

// watchHeap ends the child process with the verdict "damaged" if the live heap exceeds maxHeap bytes after a garbage collection.
// It uses no timer, because a running timer would keep Go from detecting that the reader is in a deadlock.
func watchHeap(maxHeap uint64) {
	// The new object is garbage at once, so its clean-up runs after the next collection.
	runtime.AddCleanup(new([64]byte), func(maxHeap uint64) {
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(live)
		if live[0].Value.Uint64() > maxHeap {
			exitWith(childResult{Damage: endlessLoop})
		}
		watchHeap(maxHeap)
	}, maxHeap)
}

// The child prints these marks before its answer. They are blanks, which the parent's JSON parser skips.
const (
	pieceMark = " "  // The child has read one more piece of the file.
	endMark   = "\t" // The child has read the whole file.
	pieceSize = 1 << 20
)

// toParent receives the marks of progress. They are discarded unless this process is the child.
var toParent = io.Discard

// readAhead reads a database file in order, which brings it into the system's cache. bbolt turns the system's read-ahead off, so after a
// reboot it would wait for the disk at each page. readAhead prints a mark for each piece, so that the parent process, which waits for
// the check of the file, can tell a slow disk from a stalled one.
func readAhead(path string) error {
	f, err := os.Open(path) //nolint:gosec // The path of the store comes from the config.
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // Closing a file that was opened for reading loses no data.

	piece := make([]byte, pieceSize)
	for {
		_, err := f.Read(piece)
		if errors.Is(err, io.EOF) {
			_, _ = io.WriteString(toParent, endMark) // A parent that is gone needs no mark.
			return nil
		}
		if err != nil {
			return err
		}
		_, _ = io.WriteString(toParent, pieceMark)
	}
}

// progress collects the child's stdout, and follows the marks of progress in it.
type progress struct {
	text    bytes.Buffer
	path    string
	size    int64
	pieces  int
	logged  time.Time
	stalled *time.Timer
}

// newProgress returns the writer for the stdout of the child process that checks a database of size bytes. It calls stop if the child
// reports no progress for stallLimit.
func newProgress(path string, size int64, stop func(error)) *progress {
	stalled := time.AfterFunc(stallLimit, func() {
		stop(fmt.Errorf("its disk has delivered nothing for %v. That says nothing about its records, so keep the file, and check the disk",
			stallLimit))
	})
	return &progress{path: path, size: size, logged: time.Now(), stalled: stalled}
}

// Write collects the stdout of the child process that checks the database. After its greeting, the child prints one space (pieceMark) for
// each piece of the file that it has read, and other text only after the whole file. Until then, each call restarts the timer for a
// stalled disk, and the progress is logged now and then.
func (p *progress) Write(more []byte) (int, error) {
	p.text.Write(more)

	marks := bytes.TrimPrefix(p.text.Bytes(), []byte(childGreeting))
	rest := bytes.TrimLeft(marks[min(p.pieces, len(marks)):], pieceMark)
	p.pieces = len(marks) - len(rest)
	if len(rest) > 0 { // The whole file is read, so the disk can no longer stall the check.
		p.stalled.Stop()
		return len(more), nil
	}

	p.stalled.Reset(stallLimit)
	if time.Since(p.logged) >= logEvery {
		p.logged = time.Now()
		bytesRead := int64(p.pieces) * pieceSize
		percent := min(100, 100*bytesRead/max(p.size, 1))
		slog.Info("the disk is slow, and the check of the store goes on", "path", p.path, "percent", percent)
	}

	return len(more), nil
}
