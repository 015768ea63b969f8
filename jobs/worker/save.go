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

// save writes the file that a step prints into a copy. It continues after a lost connection, and for an unencrypted file on this
// host also after a crash. The copy gets its name only when it has the expected length and SHA-256, and is on disk.
func (co Courier) save(ctx context.Context, recorder *stepRecorder, s model.Save) (int, error) {
	to, err := copies.Create(ctx, co.Config, s)
	if err != nil {
		return 0, err
	}
	defer to.Close() //nolint:errcheck // The next attempt, or upkeep, removes what is left.

	t := newTransfer(to, s.Size)
	t.report = recorder.line
	earlier, err := to.Resume(ctx, t.sum)
	if err != nil {
		return 0, err
	}

	for {
		t.off = earlier
		t.summed = earlier
		t.written = earlier
		err := t.fetch(ctx, fromNode(co.Runner, recorder.target, recorder.rec.Step.Argv), recorder.remark)
		var ended *exitError

		switch {
		case errors.As(err, &ended):
			return ended.status, to.Drop()
		case err != nil:
			return 0, err
		case t.sha256() == s.SHA256:
			return 0, co.keepCopy(ctx, recorder, s, to)
		case earlier == 0:
			recorder.line("sha256=%s\nstate=different", t.sha256())
			return 1, to.Drop()
		}

		// The part from an earlier attempt may be damaged. Start again from the beginning.
		if err := to.Restart(); err != nil {
			return 0, err
		}

		t.sum.Reset()
		earlier = 0
	}
}

// keepCopy gives a copy that has the right SHA-256 its name and its record.
func (co Courier) keepCopy(ctx context.Context, recorder *stepRecorder, s model.Save, to *copies.Writer) error {
	size, stored, err := to.Keep()
	if err != nil {
		return err
	}

	point := copies.Point(s.Dir) // Point gives up sooner than Keep, so it is asked when the disk has just answered.
	made := backups.Copy{Place: s.Place(), Size: size, SHA256: stored, Encrypted: len(s.Recipients) > 0}
	if err := co.describe(ctx, recorder, s, made); err != nil {
		co.Log.Warn("a copy has no record yet, and alsbot tries again each hour", "run", recorder.run, "error", err)
	}

	// With etcd, several replicas share the store, so a copy on a disk has to name its host.
	if _, _, remote := config.Bucket(s.Dir); !remote && co.Config.Store.Engine == "etcd" {
		host, _ := os.Hostname()
		recorder.line("host=%s", host)
	}

	recorder.line("path=%s\nsize=%d\nsha256=%s\nstoredsize=%d\nstoredsha256=%s\npoint=%s\nstate=saved",
		s.Place(), s.Size, s.SHA256, size, stored, point)
	return nil
}

// describe writes the record of a new copy into its location.
func (co Courier) describe(ctx context.Context, recorder *stepRecorder, s model.Save, made backups.Copy) error {
	var a backups.Archive
	var found bool
	var by installation.Identity
	err := recorder.w.Store.View(ctx, func(tx store.Tx) (err error) {
		if by, err = installation.Get(tx); err == nil {
			a, found, err = backupstore.Find(tx, recorder.cluster, s.Run)
		}
		return err
	})
	if err != nil || !found {
		return err
	}

	location, err := offsite.Open(co.Config, s.Dir)
	if err != nil {
		return err
	}
	return location.Write(ctx, offsite.Describe(a, made, by, s.Recipients))
}

// line adds a line to the step's output.
func (k *stepRecorder) line(format string, args ...any) {
	if _, err := fmt.Fprintf(k, format+"\n", args...); err != nil {
		k.w.Log.Error("noting how far a copy is", "run", k.run, "error", err)
	}
}

// readCopy reads a copy of an archive to its end, and prints the result as the step's output. An unreachable copy is a result, not
// an error.
func (co Courier) readCopy(ctx context.Context, recorder *stepRecorder, c backups.Copy) error {
	r, _, err := co.Ledger.Load(ctx, recorder.run)
	if err != nil {
		return err
	}

	cluster, ok := co.Config.Cluster(r.Cluster.Name)
	if !ok {
		return fmt.Errorf("cluster @%s is no longer in alsbot's config", r.Cluster.Name)
	}

	found, err := co.readFor(ctx, r, cluster, c)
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
		recorder.line("tar=0\nsha256=%s\nstate=%s", found.SHA256, found.State)
	}

	return nil
}
