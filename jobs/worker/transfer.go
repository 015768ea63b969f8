package worker

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"strconv"
	"time"

	"github.com/dustin/go-humanize"

	"alsbot/executor"
	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
	"alsbot/jobs/reach"
)

// Courier transfers files: archives between nodes and their copies, and the file of a run to its requester.
type Courier struct {
	Config *config.Config
	Ledger *runs.Ledger
	Log    *slog.Logger
	Runner executor.Runner
	Prober *reach.Prober
}

// transfer copies a file of a known size to a writer. It hashes each byte once, however often the connection is lost.
type transfer struct {
	to   io.Writer
	size int64
	sum  hash.Hash
	off  int64 // the offset of the next byte that arrives
	// summed counts the bytes that sum has received, and written those that to has received. A byte that arrives twice is skipped.
	summed, written int64
	writeErr        error // the error of writing to the writer
	report          func(format string, args ...any)
	nextReport      int64 // the offset at which progress is reported next
}

// newTransfer returns a transfer of size bytes to a writer. It reports no progress until the caller sets report.
func newTransfer(to io.Writer, size int64) *transfer {
	return &transfer{to: to, size: size, sum: sha256.New(), report: func(string, ...any) {}, nextReport: size / 10}
}

// errLonger says that a file has more bytes than are on record.
var errLonger = errors.New("the file has grown")

// Write takes the next bytes of the file, at the offset off. It hashes and writes only those that are new, and reports the progress
// after each tenth of the file.
func (t *transfer) Write(p []byte) (int, error) {
	end := t.off + int64(len(p))
	if end > t.size {
		t.writeErr = errLonger
		return 0, t.writeErr
	}

	if fresh := end - t.summed; fresh > 0 {
		_, _ = t.sum.Write(p[int64(len(p))-fresh:]) // Writing to a hash never fails.
		t.summed = end
	}

	if fresh := end - t.written; fresh > 0 {
		if _, t.writeErr = t.to.Write(p[int64(len(p))-fresh:]); t.writeErr != nil {
			return 0, t.writeErr
		}
		t.written = end
	}

	t.off = end
	if end >= t.nextReport {
		t.nextReport = end + t.size/10
		t.report("%s of %s", humanize.IBytes(uint64(end)), humanize.IBytes(uint64(t.size)))
	}

	return len(p), nil
}

// sha256 returns the checksum of the bytes that have arrived, in hex.
func (t *transfer) sha256() string { return hex.EncodeToString(t.sum.Sum(nil)) }

// source writes a file to a writer, from an offset on.
type source func(ctx context.Context, offset int64, to io.Writer) error

// exitError says that the command which prints a file on its node ended with another status than 0.
type exitError struct {
	node   string
	status int
}

func (e *exitError) Error() string {
	return fmt.Sprintf("%s: reading the file ended with status %d", e.node, e.status)
}

// Is distinguishes a missing file from a changed one, by the exit statuses of internal/nodescript/archive/backups_send.sh.
func (e *exitError) Is(target error) bool {
	const statusMissing, statusChanged = 44, 45
	switch e.status {
	case statusMissing:
		return target == fs.ErrNotExist
	case statusChanged:
		return target == copies.ErrDamaged
	}
	return false
}

// fromNode returns the source that reads a file on its node with the command argv. The command gets one more argument: the number of the
// first byte to print, counted from 1.
func fromNode(runner executor.Runner, target executor.Target, argv []string) source {
	return func(ctx context.Context, offset int64, to io.Writer) error {
		firstByte := strconv.FormatInt(offset+1, 10)
		status, err := runner.Exec(ctx, target, append(slices.Clip(argv), firstByte), to)
		if err != nil {
			return err
		}
		if status != 0 {
			return &exitError{target.Name, status}
		}
		return nil
	}
}

// fromCopy returns the source that reads a copy of one of a cluster's archives.
func fromCopy(cfg *config.Config, c config.Cluster, backupCopy backups.Copy) source {
	return func(ctx context.Context, offset int64, to io.Writer) error {
		in, err := copies.Open(ctx, cfg, c, backupCopy, offset)
		if err != nil {
			return err
		}
		defer in.Close()

		const bufferSize = 1 << 20
		_, err = io.CopyBuffer(to, copies.WithContext(ctx, in), make([]byte, bufferSize))
		return err
	}
}

const (
	retryPause = time.Second // the pause before a lost connection is tried again
	maxRetries = 300         // attempts in a row that transfer nothing
)

var errShort = errors.New("the connection ended early")

// retryTransfer repeats try as long as it fails with a lost connection, and reports that through remark. It gives up after maxRetries
// attempts in a row that transfer nothing new. try returns how many bytes have arrived so far.
func retryTransfer(ctx context.Context, remark func(string), try func() (arrived int64, err error)) error {
	hasRemark := false
	var mostArrived int64
	for tries := 0; ; tries++ { // tries counts the attempts since mostArrived last grew.
		arrived, err := try()
		if arrived > mostArrived {
			tries = 0
			mostArrived = arrived
		}

		if ctx.Err() != nil {
			return err
		}

		lostConnection := errors.Is(err, errShort) || isContactError(err)
		if !lostConnection || tries >= maxRetries {
			if hasRemark {
				remark("")
			}
			return err
		}

		hasRemark = true
		remark(err.Error() + ". alsbot keeps the partial copy and keeps trying")
		if !sleep(ctx, retryPause) {
			return ctx.Err()
		}
	}
}

// fetch reads the rest of the file from a source.
func (t *transfer) fetch(ctx context.Context, from source, remark func(string)) error {
	return retryTransfer(ctx, remark, func() (int64, error) {
		if t.off == t.size {
			return t.off, nil
		}

		err := from(ctx, t.off, t)
		switch {
		case t.writeErr != nil:
			err = t.writeErr
		case err == nil && t.off < t.size:
			err = errShort
		}

		return t.off, err
	})
}
