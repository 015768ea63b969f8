package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"alsbot/executor"
	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/printed"
	"alsbot/jobs/reach"
)

// loadBlock is the unit in which a node says how much of an archive it has. It must equal the block size that dd uses in the
// script backups_put.sh.
const loadBlock = 1 << 20

// location is where an archive can be read: a copy, or a node.
type location struct {
	key, name string
	read      source
}

// load sends an archive to a step's node, from the first location where the archive is intact. It continues an interrupted call:
// the node keeps what has arrived, and gives the file its name only when it is complete. The step's output says which locations
// were missing or changed.
func (co Courier) load(ctx context.Context, recorder *stepRecorder, l model.Load) (int, error) {
	var unread error
	for _, from := range co.locations(l) {
		recorder.line("from=%s", from.name)
		status, err := co.loadFrom(ctx, recorder, l, from)
		var bad *locationError
		if !errors.As(err, &bad) || ctx.Err() != nil {
			return status, err
		}

		recorder.line("%s=%s", from.key, bad.state)
		switch bad.state {
		case unreadable:
			unread = errors.Join(unread, bad)
		case backups.Altered: // The part that has arrived is useless for the next location.
			if _, status, err := co.askLoad(ctx, recorder, "drop"); err != nil || status != 0 {
				return status, err
			}
		}
	}

	if archived, is := errors.AsType[*copies.ArchivedError](unread); is {
		recorder.line("archived=%s\nthaw=%s", archived.Cause(), archived.Remedy())
	}
	return 1, unread
}

// locations lists where an archive can be read, the best location first.
func (co Courier) locations(l model.Load) []location {
	c, ok := co.Config.Cluster(l.Cluster)
	if !ok {
		c = config.Cluster{Name: l.Cluster} // The cluster has left the config, but its copies still exist.
	}

	var all []location
	for i, made := range l.Copies {
		all = append(all, location{"c" + strconv.Itoa(i), made.Place, fromCopy(co.Config, c, made)})
	}

	if l.Node != "" {
		all = append(all, location{"node", l.Node + " (@" + l.Cluster + ")", func(ctx context.Context, offset int64, to io.Writer) error {
			t, err := co.Prober.Target(model.Cluster{Name: l.Cluster}, l.Node)
			if err != nil {
				return err
			}
			return fromNode(co.Runner, t, l.Send)(ctx, offset, to)
		}})
	}

	return all
}

// loadFrom sends the archive from one location, and retries when a connection is lost.
func (co Courier) loadFrom(ctx context.Context, recorder *stepRecorder, l model.Load, from location) (status int, err error) {
	t := newTransfer(nil, l.Size)
	t.report = recorder.line
	err = retryTransfer(ctx, recorder.remark, func() (int64, error) {
		status, err = co.loadOnce(ctx, recorder, l, from, t)
		return t.written, err
	})
	return status, err
}

// loadOnce sends what the node still lacks, and has the node verify the checksum.
func (co Courier) loadOnce(ctx context.Context, recorder *stepRecorder, l model.Load, from location, t *transfer) (status int, err error) {
	for {
		said, status, err := co.askLoad(ctx, recorder, "look")
		if err != nil || status != 0 || said["state"] == "there" {
			return status, err
		}

		have, err := strconv.ParseInt(said["have"], 10, 64)
		if err != nil || have < 0 || said["state"] != "partly" {
			return 0, fmt.Errorf("%s doesn't say how much of the archive it has", recorder.target.Name)
		}

		if have > l.Size {
			have = 0
		}

		block := have / loadBlock
		if status, err = co.send(ctx, recorder, l, from, t, block); err != nil || status != 0 {
			return status, err
		}

		said, status, err = co.askLoad(ctx, recorder, "keep")
		if err != nil || status != 0 || said["state"] == "there" {
			return status, err
		}

		// The part from an earlier attempt may be damaged. Start again from the beginning.
		if _, status, err = co.askLoad(ctx, recorder, "drop"); err != nil || status != 0 {
			return status, err
		}

		if block == 0 {
			recorder.line("why=the data on the node differs from what alsbot sent")
			return 1, nil
		}
	}
}

// send sends the archive, starting at a block. It fails with a locationError if the location has a different archive, or none.
func (co Courier) send(ctx context.Context, recorder *stepRecorder, l model.Load, from location, t *transfer, block int64) (int, error) {
	t.written = block * loadBlock
	t.off = min(t.summed, t.written) // After a restart of alsbot, the part that the node has must be hashed again.
	out := reach.Tail{Keep: reach.MaxResultSize}
	return co.feed(ctx, recorder, l, from, t, loadArgv(recorder, "take", strconv.FormatInt(block, 10)), &out)
}

// feed gives the rest of a transfer to a command on the node. If the command fails, what it has printed is the step's output.
func (co Courier) feed(ctx context.Context, recorder *stepRecorder, l model.Load, from location, t *transfer, argv []string,
	out *reach.Tail) (int, error) {
	in, to := io.Pipe()
	t.to = to
	reading, stop := context.WithCancel(ctx)
	defer stop()

	done := make(chan error, 1)
	go func() { // This ends when the location has sent everything, or the command on the node has ended.
		err := from.read(reading, t.off, t)
		if reading.Err() != nil {
			err = nil
		}
		_ = to.CloseWithError(err) // This never fails.
		done <- err
	}()

	status, err := co.Runner.Feed(ctx, recorder.target, argv, in, out)
	stop()
	_ = in.Close() // This never fails.
	select {
	case bad := <-done:
		if bad != nil {
			return 0, classifyReadError(from.name, bad)
		}
	case <-ctx.Done():
		select { // Wait for the reader, which still uses the transfer and the recorder.
		case <-done: //nolint:errcheck // The end of the context is the cause.
		case <-time.After(time.Second): // A disk may never answer.
		}
		return 0, ctx.Err()
	}

	switch {
	case err != nil:
		return status, err
	case status != 0:
		_, err := recorder.Write(out.Bytes())
		return status, err
	case t.summed != l.Size || t.sha256() != l.SHA256:
		return 0, &locationError{backups.Altered, fmt.Errorf("%s isn't the archive that run %s made", from.name, l.Archive)}
	}

	return 0, nil
}

// loadArgv returns the command of a step with further arguments.
func loadArgv(recorder *stepRecorder, words ...string) []string {
	argv := recorder.rec.Step.Argv
	return append(argv[:len(argv):len(argv)], words...)
}

// askLoad runs one of the short parts of the node's script. If that fails, what
// it prints is the step's output.
func (co Courier) askLoad(ctx context.Context, recorder *stepRecorder, do string) (said map[string]string, status int, err error) {
	var out reach.Tail
	out.Keep = reach.MaxResultSize
	status, err = co.Runner.Exec(ctx, recorder.target, loadArgv(recorder, do), &out)
	if err != nil {
		return nil, status, err
	}

	said = map[string]string{}
	for _, line := range printed.Lines(out.Bytes()) {
		if key, value, ok := strings.Cut(strings.TrimSpace(line), "="); ok {
			said[key] = value
		}
	}

	if status != 0 || said["state"] == "there" {
		_, err = recorder.Write(out.Bytes())
	}
	return said, status, err
}

const unreadable = "unreadable"

// locationError says that a location no longer has the archive, or can't be read.
type locationError struct {
	state string // backups.Altered, backups.Missing or unreadable
	err   error
}

func (b *locationError) Error() string { return b.err.Error() }
func (b *locationError) Unwrap() error { return b.err }

// classifyReadError turns a failed read of a location into a locationError. The error of an unreachable node stays as it is,
// because the node may be back soon.
func classifyReadError(name string, err error) error {
	var of *executor.Error
	switch {
	case errors.As(err, &of) && (of.Kind == executor.Unreachable || of.Kind == executor.Interrupted):
		return err
	case errors.Is(err, fs.ErrNotExist):
		return &locationError{backups.Missing, err}
	case errors.Is(err, errLonger), errors.Is(err, copies.ErrDamaged):
		return &locationError{backups.Altered, err}
	}
	return &locationError{unreadable, fmt.Errorf("reading %s: %w", name, err)}
}
