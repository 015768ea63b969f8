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

// This file tells a slow disk from a damaged file. A reader that loops uses the processor, and one that waits for the disk doesn't.
// So the time on the clock never ends in a verdict.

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

func workLimit(size int64) time.Duration { return time.Duration(1+size>>30) * workPerGiB }

const goesRound = "reading it goes round in a circle"

// limitWork ends this process if it loops. The kernel counts its processor time. A loop that allocates could reach the service's limit of
// memory first, so it gets its verdict at a size that no sound file needs.
func limitWork(path, bucket string) {
	info, err := os.Stat(path) //nolint:gosec // The path of the store comes from the config.
	if err != nil {
		return
	}

	seconds := uint64(workLimit(info.Size()).Seconds())
	_ = syscall.Setrlimit(syscall.RLIMIT_CPU, &syscall.Rlimit{Cur: seconds, Max: seconds}) // A lower limit may be set already.
	most := leastHeap + info.Size()/8
	if bucket != everything && bucket != sparingly { // The records of one bucket are copied into the answer.
		most += 8 * info.Size()
	}

	debug.SetMemoryLimit(2 * most)
	watchHeap(uint64(most))
}

// watchHeap looks at the heap after each collection. With a timer, Go would no longer notice that the reader waits for itself.
func watchHeap(most uint64) {
	runtime.AddCleanup(new([64]byte), func(most uint64) {
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		if metrics.Read(live); live[0].Value.Uint64() > most {
			answer(reading{Damage: goesRound})
		}
		watchHeap(most)
	}, most)
}

// The child prints these marks before its answer. They are blanks, which the parent's JSON parser skips.
const (
	readPiece = " "
	readAllOf = "\t"
	pieceSize = 1 << 20
)

// toParent gets the marks of progress. Only the child has a parent to tell.
var toParent = io.Discard

// readAhead reads a file in order, which brings it into the system's cache. bbolt turns reading ahead off: after a reboot, each page
// would be a wait for the disk.
func readAhead(path string) error {
	f, err := os.Open(path) //nolint:gosec // The path of the store comes from the config.
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // Closing a file that was opened for reading loses no data.

	for piece := make([]byte, pieceSize); ; _, _ = io.WriteString(toParent, readPiece) {
		if _, err := f.Read(piece); errors.Is(err, io.EOF) {
			_, _ = io.WriteString(toParent, readAllOf) // A parent that is gone needs no mark.
			return nil
		} else if err != nil {
			return err
		}
	}
}

// progress takes the output of the child.
type progress struct {
	text    bytes.Buffer
	path    string
	size    int64
	pieces  int
	logged  time.Time
	stalled *time.Timer
}

func newProgress(path string, size int64, stop func(error)) *progress {
	return &progress{path: path, size: size, logged: time.Now(), stalled: time.AfterFunc(stallLimit, func() {
		stop(fmt.Errorf("its disk has delivered nothing for %v. That says nothing about its records, so keep the file, and check the disk",
			stallLimit))
	})}
}

func (p *progress) Write(more []byte) (int, error) {
	p.text.Write(more)
	marks := bytes.TrimPrefix(p.text.Bytes(), []byte(saysReading))
	rest := bytes.TrimLeft(marks[min(p.pieces, len(marks)):], readPiece)
	p.pieces = len(marks) - len(rest)
	if len(rest) > 0 { // The whole file is read, so the disk can no longer stall the check.
		p.stalled.Stop()
		return len(more), nil
	}

	p.stalled.Reset(stallLimit)
	if time.Since(p.logged) >= logEvery {
		p.logged = time.Now()
		slog.Info("the disk is slow, and the check of the store goes on", "path", p.path,
			"percent", min(100, 100*int64(p.pieces)*pieceSize/max(p.size, 1)))
	}

	return len(more), nil
}
