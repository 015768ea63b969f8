package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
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

// loadBlock is the unit in which a node reports how much of an archive it has. It must equal the block size that dd uses in the
// script backups_put.sh.
const loadBlock = 1 << 20

// location is where an archive can be read: a copy, or a node.
type location struct {
	key, name string
	read      source
}

// load sends an archive to a step's node, from the first location where the archive is intact. It continues an interrupted call:
// the node keeps what has arrived, and gives the file its name only when it is complete. The step's output says which locations
// were missing or changed. It returns the step's exit status.
func (co Courier) load(ctx context.Context, recorder *stepRecorder, l model.Load) (int, error) {
	var readErrs error // Each location gets its try. The errors of the unreadable ones count only if no location works.
	for _, from := range co.locations(l) {
		recorder.line("from=%s", from.name)
		status, err := co.loadFrom(ctx, recorder, l, from)
		locationErr, isLocationErr := errors.AsType[*locationError](err)
		if !isLocationErr || ctx.Err() != nil {
			return status, err
		}

		recorder.line("%s=%s", from.key, locationErr.state)
		switch locationErr.state {
		case unreadable:
			readErrs = errors.Join(readErrs, locationErr)
		case backups.Altered: // The part that has arrived is useless for the next location.
			if _, status, err := co.runLoadAction(ctx, recorder, "drop"); err != nil || status != 0 {
				return status, err
			}
		}
	}

	if archived, ok := errors.AsType[*copies.ArchivedError](readErrs); ok {
		recorder.line("archived=%s\nthaw=%s", archived.Cause(), archived.Remedy())
	}
	return 1, readErrs
}

// locations lists where an archive can be read, the best location first.
func (co Courier) locations(l model.Load) []location {
	c, ok := co.Config.Cluster(l.Cluster)
	if !ok {
		c = config.Cluster{Name: l.Cluster} // The cluster has left the config, but its copies still exist.
	}

	var locations []location
	for i, backupCopy := range l.Copies {
		locations = append(locations, location{key: "c" + strconv.Itoa(i), name: backupCopy.Place,
			read: fromCopy(co.Config, c, backupCopy)})
	}

	if l.Node != "" {
		readOriginal := func(ctx context.Context, offset int64, to io.Writer) error {
			target, err := co.Prober.Target(model.Cluster{Name: l.Cluster}, l.Node)
			if err != nil {
				return err
			}
			return fromNode(co.Runner, target, l.Send)(ctx, offset, to)
		}
		locations = append(locations, location{key: "node", name: l.Node + " (@" + l.Cluster + ")", read: readOriginal})
	}

	return locations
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

// loadOnce sends the part of the archive that the node still lacks, and lets the node verify the checksum. If a continued transfer
// fails that check, it sends the whole archive again. It returns the step's exit status.
func (co Courier) loadOnce(ctx context.Context, recorder *stepRecorder, l model.Load, from location, t *transfer) (status int, err error) {
	for {
		// The node's script knows three actions: "look" reports what has arrived, "keep" verifies the file, and "drop" deletes it.
		answer, status, err := co.runLoadAction(ctx, recorder, "look")
		if err != nil || status != 0 {
			return status, err
		}
		if answer["state"] == "there" {
			return 0, nil
		}

		bytesOnNode, err := strconv.ParseInt(answer["have"], 10, 64)
		isValid := err == nil && bytesOnNode >= 0 && answer["state"] == "partly"
		if !isValid {
			return 0, fmt.Errorf("%s doesn't say how much of the archive it has", recorder.target.Name)
		}

		if bytesOnNode > l.Size {
			bytesOnNode = 0
		}

		block := bytesOnNode / loadBlock
		if status, err = co.send(ctx, recorder, l, from, t, block); err != nil || status != 0 {
			return status, err
		}

		answer, status, err = co.runLoadAction(ctx, recorder, "keep")
		if err != nil || status != 0 {
			return status, err
		}
		if answer["state"] == "there" {
			return 0, nil
		}

		// The part from an earlier attempt may be damaged. Start again from the beginning.
		if _, status, err = co.runLoadAction(ctx, recorder, "drop"); err != nil || status != 0 {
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

// feed runs argv on the step's node, with the rest of a transfer as its input, and collects its output in out. If the command fails,
// that output becomes the step's output. feed returns a locationError if the location can't be read, or contains another archive.
func (co Courier) feed(ctx context.Context, recorder *stepRecorder, l model.Load, from location, t *transfer, argv []string,
	out *reach.Tail) (int, error) {
	pipeReader, pipeWriter := io.Pipe()
	t.to = pipeWriter
	reading, stop := context.WithCancel(ctx)
	defer stop()

	done := make(chan error, 1)
	go func() { // This ends when the location has sent everything, or the command on the node has ended.
		err := from.read(reading, t.off, t)
		if reading.Err() != nil {
			err = nil
		}
		_ = pipeWriter.CloseWithError(err) // This never fails.
		done <- err
	}()

	status, err := co.Runner.Feed(ctx, recorder.target, argv, pipeReader, out)
	stop()
	_ = pipeReader.Close() // This never fails.

	select {
	case readErr := <-done:
		if readErr != nil {
			return 0, classifyReadError(from.name, readErr)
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
	return append(slices.Clip(recorder.rec.Step.Argv), words...)
}

// runLoadAction runs a short action of the node's script for loading ("look", "keep" or "drop"), and returns the key=value lines that
// the action printed. If the action fails, or reports that the archive is complete, those lines become the step's output.
func (co Courier) runLoadAction(ctx context.Context, recorder *stepRecorder, action string) (
	answer map[string]string, status int, err error) {
	var out reach.Tail
	out.Keep = reach.MaxResultSize
	status, err = co.Runner.Exec(ctx, recorder.target, loadArgv(recorder, action), &out)
	if err != nil {
		return nil, status, err
	}

	answer = map[string]string{}
	for _, line := range printed.Lines(out.Bytes()) {
		if key, value, ok := strings.Cut(strings.TrimSpace(line), "="); ok {
			answer[key] = value
		}
	}

	if status != 0 || answer["state"] == "there" {
		_, err = recorder.Write(out.Bytes())
	}
	return answer, status, err
}

// unreadable is the state of a location that can't be read for an unknown reason.
const unreadable = "unreadable"

// locationError says that a location no longer has the archive, or can't be read.
type locationError struct {
	state string // backups.Altered, backups.Missing or unreadable
	err   error
}

func (e *locationError) Error() string { return e.err.Error() }
func (e *locationError) Unwrap() error { return e.err }

// classifyReadError turns a failed read of a location into a locationError. The error of an unreachable node stays as it is,
// because the node may be back soon.
func classifyReadError(name string, err error) error {
	switch {
	case isContactError(err):
		return err
	case errors.Is(err, fs.ErrNotExist):
		return &locationError{backups.Missing, err}
	case errors.Is(err, errLonger), errors.Is(err, copies.ErrDamaged):
		return &locationError{backups.Altered, err}
	}
	return &locationError{unreadable, fmt.Errorf("reading %s: %w", name, err)}
}

// isContactError reports whether an error says that a node was unreachable, or that the connection to it was lost.
func isContactError(err error) bool {
	nodeErr, ok := errors.AsType[*executor.Error](err)
	if !ok {
		return false
	}
	return nodeErr.Kind == executor.Unreachable || nodeErr.Kind == executor.Interrupted
}
