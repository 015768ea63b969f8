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

// NotThereError says that a run's file is no longer on its node as it was.
type NotThereError struct{ Place string }

func (n *NotThereError) Error() string {
	return n.Place + " is gone, or has changed since the run made it"
}

// WriteFile copies the file of a run's verdict from its node to w. After an error, w doesn't have the whole file. The error is a
// *NotThereError if trying again is useless.
func (co Courier) WriteFile(ctx context.Context, id string, w io.Writer) error {
	f, t, err := co.fileOf(ctx, id)
	if err != nil {
		return err
	}

	all := newTransfer(w, f.Size)
	err = fromNode(co.Runner, t, f.Send[:len(f.Send)-1])(ctx, 0, all) // Drop the last argument, the offset, because fromNode adds it.
	var ended *exitError
	switch {
	case errors.Is(err, errLonger), errors.Is(err, fs.ErrNotExist) && errors.As(err, &ended), errors.Is(err, copies.ErrDamaged),
		err == nil && (all.off != f.Size || all.sha256() != f.SHA256):
		return &NotThereError{f.Place}
	case err != nil:
		return fmt.Errorf("reading %s: %w", f.Place, err)
	}

	return nil
}

// removeLimit is how long the removal of a delivered file may take.
const removeLimit = time.Minute

// Delivered removes the file of a run's verdict from its node, once it has been
// delivered. A file that can't be removed now stays, which is logged.
func (co Courier) Delivered(ctx context.Context, id string) {
	ctx, cancel := context.WithTimeout(ctx, removeLimit)
	defer cancel()

	f, t, err := co.fileOf(ctx, id)
	if err == nil {
		var status int
		status, err = co.Runner.Exec(ctx, t, f.Remove, io.Discard)
		if err == nil && status != 0 {
			err = &NotThereError{f.Place}
		}
	}
	if err != nil {
		co.Log.Warn("removing a file that was delivered from its node", "run", id, "error", err)
	}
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
	t, err := co.Prober.Target(r.Cluster, r.Verdict.File.Node)
	return *r.Verdict.File, t, err
}
