package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"alsbot/executor"
	"alsbot/internal/backup/copies"
	"alsbot/internal/model"
)

// NotThereError says that a run's file is missing from its node, or has changed there.
type NotThereError struct{ Place string }

func (e *NotThereError) Error() string {
	return e.Place + " is gone, or has changed since the run made it"
}

// WriteFile copies the file of a run's verdict from its node to w. After an error, w hasn't received the whole file. The error is a
// *NotThereError if trying again is useless.
func (co Courier) WriteFile(ctx context.Context, id string, w io.Writer) error {
	file, target, err := co.fileOf(ctx, id)
	if err != nil {
		return err
	}

	argv := file.Send[:len(file.Send)-1] // Drop the last argument, the offset, because fromNode adds it.
	read := fromNode(co.Runner, target, argv)
	received := newTransfer(w, file.Size)
	err = read(ctx, 0, received)

	_, isFromNode := errors.AsType[*exitError](err)
	isMissing := isFromNode && errors.Is(err, fs.ErrNotExist)
	hasChanged := errors.Is(err, errLonger) || errors.Is(err, copies.ErrDamaged)
	switch {
	case isMissing, hasChanged:
		return &NotThereError{file.Place}
	case err != nil:
		return fmt.Errorf("reading %s: %w", file.Place, err)
	case received.off != file.Size || received.sha256() != file.SHA256:
		return &NotThereError{file.Place}
	}

	return nil
}

// removeLimit is how long the removal of a delivered file may take.
const removeLimit = time.Minute

// Delivered removes the file of a run's verdict from its node, once the file has been delivered. If that fails, the file stays, and
// the error is logged.
func (co Courier) Delivered(ctx context.Context, id string) {
	ctx, cancel := context.WithTimeout(ctx, removeLimit)
	defer cancel()

	if err := co.removeFile(ctx, id); err != nil {
		co.Log.Warn("removing a file that was delivered from its node", "run", id, "error", err)
	}
}

// removeFile removes the file of a run's verdict from its node.
func (co Courier) removeFile(ctx context.Context, id string) error {
	file, target, err := co.fileOf(ctx, id)
	if err != nil {
		return err
	}

	status, err := co.Runner.Exec(ctx, target, file.Remove, io.Discard)
	if err != nil {
		return err
	}
	if status != 0 {
		return &NotThereError{file.Place}
	}
	return nil
}

// fileOf returns the file that a run's verdict names, and how its node is reached.
func (co Courier) fileOf(ctx context.Context, id string) (model.File, executor.Target, error) {
	r, _, err := co.Ledger.Load(ctx, id)
	if err != nil {
		return model.File{}, executor.Target{}, err
	}
	if r.Verdict == nil || r.Verdict.File == nil {
		return model.File{}, executor.Target{}, fmt.Errorf("run %s has no file", id)
	}

	target, err := co.Prober.Target(r.Cluster, r.Verdict.File.Node)
	return *r.Verdict.File, target, err
}
