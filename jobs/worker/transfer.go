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
	// summed and written count the bytes that sum and to have received. A byte that arrives twice is skipped.
	summed, written int64
	writeErr        error // the error of writing to the writer
	report          func(format string, args ...any)
	nextReport      int64 // the offset at which progress is reported next
}

func newTransfer(to io.Writer, size int64) *transfer {
	return &transfer{to: to, size: size, sum: sha256.New(), report: func(string, ...any) {}, nextReport: size / 10}
}

// errLonger says that a file has more bytes than are on record.
var errLonger = errors.New("the file has grown")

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

func (t *transfer) sha256() string { return hex.EncodeToString(t.sum.Sum(nil)) }

// source writes a file to a writer, from an offset on.
type source func(ctx context.Context, offset int64, to io.Writer) error

// exitError is the status of the command that prints a file on its node.
type exitError struct {
	node   string
	status int
}

func (e *exitError) Error() string {
	return fmt.Sprintf("%s: reading the file ended with status %d", e.node, e.status)
}

// Is distinguishes a missing file from a changed one, by the exit statuses of internal/nodescript/archive/backups_send.sh.
func (e *exitError) Is(target error) bool {
	return e.status == 44 && target == fs.ErrNotExist || e.status == 45 && target == copies.ErrDamaged
}

// fromNode reads a file on its node. The argv gets the number of the first byte as one more word.
func fromNode(x executor.Runner, t executor.Target, argv []string) source {
	return func(ctx context.Context, offset int64, to io.Writer) error {
		status, err := x.Exec(ctx, t, append(argv[:len(argv):len(argv)], strconv.FormatInt(offset+1, 10)), to)
		if err == nil && status != 0 {
			err = &exitError{t.Name, status}
		}
		return err
	}
}

// fromCopy reads one of the copies of a cluster's archives.
func fromCopy(cfg *config.Config, c config.Cluster, made backups.Copy) source {
	return func(ctx context.Context, offset int64, to io.Writer) error {
		in, err := copies.Open(ctx, cfg, c, made, offset)
		if err != nil {
			return err
		}
		defer in.Close()
		_, err = io.CopyBuffer(to, copies.Unhurried(ctx, in), make([]byte, 1<<20))
		return err
	}
}

const (
	retryPause = time.Second // the pause before a lost connection is tried again
	maxRetries = 300         // attempts in a row that transfer nothing
)

var errShort = errors.New("the connection ended early")

// retryTransfer repeats try as long as it fails with a lost connection, and reports that through remark. try returns how many bytes
// have arrived so far.
func retryTransfer(ctx context.Context, remark func(string), try func() (came int64, err error)) error {
	told := false
	var most int64 // the most bytes that have arrived; tries counts the attempts since that has grown
	for tries := 0; ; tries++ {
		came, err := try()
		if came > most {
			tries = 0
			most = came
		}

		var of *executor.Error
		again := errors.Is(err, errShort) || errors.As(err, &of) && (of.Kind == executor.Unreachable || of.Kind == executor.Interrupted)
		if ctx.Err() != nil || !again || tries >= maxRetries {
			if told && ctx.Err() == nil {
				remark("")
			}
			return err
		}

		told = true
		remark(err.Error() + ". alsbot keeps the partial copy and keeps trying")
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(retryPause):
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
