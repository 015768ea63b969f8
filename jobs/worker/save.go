package worker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/backupstore"
	"alsbot/store"
	"alsbot/store/installation"
)

// save writes the file that a step prints into a copy, and returns the step's exit status. It continues after a lost connection, and for
// an unencrypted file on this host also after a crash. The copy gets its name only when it has the expected length and SHA-256, and is
// on disk.
func (co Courier) save(ctx context.Context, recorder *stepRecorder, s model.Save) (int, error) {
	writer, err := copies.Create(ctx, co.Config, s)
	if err != nil {
		return 0, err
	}
	defer writer.Close() //nolint:errcheck // The next attempt, or housekeeping, removes what is left.

	t := newTransfer(writer, s.Size)
	t.report = recorder.line
	resumedBytes, err := writer.Resume(ctx, t.sum)
	if err != nil {
		return 0, err
	}

	for {
		t.off = resumedBytes
		t.summed = resumedBytes
		t.written = resumedBytes
		err := t.fetch(ctx, fromNode(co.Runner, recorder.target, recorder.rec.Step.Argv), recorder.remark)
		exited, hasExited := errors.AsType[*exitError](err)

		switch {
		case hasExited:
			return exited.status, writer.Drop()
		case err != nil:
			return 0, err
		case t.sha256() == s.SHA256:
			return 0, co.keepCopy(ctx, recorder, s, writer)
		case resumedBytes == 0:
			recorder.line("sha256=%s\nstate=different", t.sha256())
			return 1, writer.Drop()
		}

		// The part from an earlier attempt may be damaged. Start again from the beginning.
		if err := writer.Restart(); err != nil {
			return 0, err
		}

		t.sum.Reset()
		resumedBytes = 0
	}
}

// keepCopy gives a copy that has the right SHA-256 its name and its record.
func (co Courier) keepCopy(ctx context.Context, recorder *stepRecorder, s model.Save, writer *copies.Writer) error {
	size, storedSum, err := writer.Keep()
	if err != nil {
		return err
	}

	point := copies.Point(s.Dir) // Point has a shorter timeout than Keep, so it is called when the disk has just answered.
	newCopy := backups.Copy{Place: s.Place(), Size: size, SHA256: storedSum, Encrypted: len(s.Recipients) > 0}
	if err := co.writeRecord(ctx, recorder, s, newCopy); err != nil {
		co.Log.Warn("a copy has no record yet, and alsbot tries again each hour", "run", recorder.run, "error", err)
	}

	// With etcd, several replicas share the store, so a copy on a disk has to name its host.
	if _, _, remote := config.Bucket(s.Dir); !remote && co.Config.Store.Engine == "etcd" {
		host, _ := os.Hostname()
		recorder.line("host=%s", host)
	}

	recorder.line("path=%s\nsize=%d\nsha256=%s\nstoredsize=%d\nstoredsha256=%s\npoint=%s\nstate=saved",
		s.Place(), s.Size, s.SHA256, size, storedSum, point)
	return nil
}

// writeRecord writes the record of a new copy into the copy's location. It does nothing if the store no longer has the backup.
func (co Courier) writeRecord(ctx context.Context, recorder *stepRecorder, s model.Save, newCopy backups.Copy) error {
	var archive backups.Archive
	var found bool
	var identity installation.Identity
	err := recorder.w.Store.View(ctx, func(tx store.Tx) (err error) {
		if identity, err = installation.Get(tx); err != nil {
			return err
		}
		archive, found, err = backupstore.Find(tx, recorder.cluster, s.Run)
		return err
	})
	if err != nil || !found {
		return err
	}

	location, err := offsite.Open(co.Config, s.Dir)
	if err != nil {
		return err
	}
	return location.Write(ctx, offsite.Describe(archive, newCopy, identity, s.Recipients))
}

// line adds a line to the step's output.
func (sr *stepRecorder) line(format string, args ...any) {
	if _, err := fmt.Fprintf(sr, format+"\n", args...); err != nil {
		sr.w.Log.Error("noting how far a copy is", "run", sr.run, "error", err)
	}
}

// readCopy reads a copy of an archive to its end, and prints the result as the step's output. An unreachable copy is a result, not
// an error.
func (co Courier) readCopy(ctx context.Context, recorder *stepRecorder, backupCopy backups.Copy) error {
	r, _, err := co.Ledger.Load(ctx, recorder.run)
	if err != nil {
		return err
	}

	cluster, ok := co.Config.Cluster(r.Cluster.Name)
	if !ok {
		return fmt.Errorf("cluster @%s is no longer in alsbot's config", r.Cluster.Name)
	}

	result, err := co.readCopyForRun(ctx, r, cluster, backupCopy)
	if errors.As(err, new(*copies.ArchivedError)) {
		recorder.line("archived=yes")
	} else if errors.Is(err, copies.ErrNoKey) {
		recorder.line("nokey=yes")
	}

	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		recorder.line("why=%s\nstate=unreachable", strings.Join(strings.Fields(err.Error()), " "))
	default:
		recorder.line("tar=0\nsha256=%s\nstate=%s", result.SHA256, result.State)
	}

	return nil
}
