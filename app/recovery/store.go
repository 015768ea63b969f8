package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"alsbot/app"
	"alsbot/internal/runs"
	"alsbot/internal/text/shell"
	"alsbot/jobs/housekeeping/snapshots"
	"alsbot/store"
	"alsbot/store/crashpoint"
	"alsbot/store/installation"
)

// This file inspects the store that the config names, and replaces it by a restored snapshot.

// ownStore describes the store as it was when the recovery began.
type ownStore struct {
	exists, hasRuns bool
	id              installation.Identity
	snapshot        string // snapshot is the snapshot that an earlier recovery restored.
}

// readStore finds out what the store on this machine already contains, and keeps that in r.own. It reads a copy, so the store stays as
// it is. A missing store is no error, but a store that is in use or damaged is.
func (r *recovery) readStore(ctx context.Context) error {
	settings := r.Config.Store
	if _, err := os.Stat(filepath.Dir(settings.Path)); err != nil {
		return fmt.Errorf("store.path needs its directory: create it, and make the bot's user its owner: %w", err)
	}
	if _, err := os.Stat(settings.Path); settings.Engine != "etcd" && errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	st, err := r.openStoreCopy(ctx)
	switch {
	case errors.Is(err, store.ErrHeld):
		return fmt.Errorf("alsbot runs, so nothing was changed. Stop it, and %s: %w", runAgain, err)
	// An interrupted recovery left half a snapshot in etcd. That counts as no store, so that this recovery can begin again.
	case errors.Is(err, store.ErrDamaged) && r.wasFillingEtcd():
		return nil
	case errors.Is(err, store.ErrDamaged):
		return fmt.Errorf("%w. To recover without that store, %s, and %s", err, r.moveAwayAdvice(), runAgain)
	case err != nil:
		return err
	}

	r.own.exists = true
	return errors.Join(st.View(ctx, r.own.read), st.Close())
}

// read finds out whether the store has runs, which installation it belongs to, and which snapshot an earlier recovery restored into it.
func (s *ownStore) read(tx store.Tx) (err error) {
	s.hasRuns, err = snapshots.HasRuns(tx)
	if err != nil {
		return err
	}
	s.id, err = installation.Get(tx)
	if err != nil {
		return err
	}
	s.snapshot, err = installation.Snapshot(tx)
	return err
}

// openStoreCopy opens a copy of the store. If a store in etcd is held, it retries for the time of two leases, because a process that
// was killed holds etcd until its lease ends.
func (r *recovery) openStoreCopy(ctx context.Context) (store.Store, error) {
	st, err := app.OpenCopy(r.Config)
	if !errors.Is(err, store.ErrHeld) || r.Config.Store.Engine != "etcd" {
		return st, err
	}

	r.Progress("waiting for the end of another alsbot's lease", 0, 0)
	deadline := time.Now().Add(2 * r.Config.Store.Etcd.Lease)
	for time.Now().Before(deadline) && ctx.Err() == nil {
		time.Sleep(time.Second)
		st, err = app.OpenCopy(r.Config)
		if !errors.Is(err, store.ErrHeld) {
			break
		}
	}
	return st, err
}

// wasFillingEtcd reports whether an earlier recovery was interrupted while it copied a snapshot into etcd.
func (r *recovery) wasFillingEtcd() bool {
	_, err := os.Stat(r.fillingMark())
	return err == nil && r.Config.Store.Engine == "etcd"
}

// moveAwayAdvice says how a person can set the present store aside, so that a snapshot can be restored.
func (r *recovery) moveAwayAdvice() string {
	if r.Config.Store.Engine == "etcd" {
		return "set another store.etcd.prefix"
	}
	path := r.Config.Store.Path
	return "run `mv " + shell.Names(path, fmt.Sprintf("%s.old-%d", path, time.Now().Unix())) + "`"
}

// workDir returns the directory in which a snapshot is prepared. It is beside the store, so that one rename can replace the store.
func (r *recovery) workDir() string { return r.Config.Store.Path + ".recovery" }

// install makes the file prepared, a restored snapshot, alsbot's store. It refuses if the present store has runs by now. The file of
// a replaced store is kept under another name.
func (r *recovery) install(ctx context.Context, prepared string) error {
	if err := r.readStore(ctx); err != nil {
		return err
	}
	if r.own.hasRuns {
		return errors.New("the store has got runs meanwhile, so nothing was changed. Keep alsbot stopped, and " + runAgain)
	}

	path := r.Config.Store.Path
	// The head file names the last entry of the replaced store's audit log, so it doesn't fit the snapshot.
	if err := os.Remove(store.HeadPath(path)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if r.Config.Store.Engine == "etcd" {
		return r.fillEtcd(ctx, prepared)
	}

	lock, err := store.Lock(path)
	if err != nil {
		return err
	}
	defer lock.Close()

	if r.own.exists {
		if err := os.Rename(path, fmt.Sprintf("%s.old-%d", path, time.Now().UnixNano())); err != nil {
			return err
		}
	}

	crashpoint.Point(betweenSteps)
	return os.Rename(prepared, path)
}

// fillingMark returns a file that exists while etcd may contain only a part of a snapshot. The next recovery may then begin again.
func (r *recovery) fillingMark() string { return r.Config.Store.Path + ".filling" }

// fillEtcd replaces the records in etcd by those of the file prepared, a restored snapshot. A marker file exists meanwhile, so that the
// next recovery knows if etcd contains only a part of the snapshot.
func (r *recovery) fillEtcd(ctx context.Context, prepared string) error {
	if err := os.WriteFile(r.fillingMark(), nil, 0o600); err != nil {
		return err
	}

	const replace = true
	if _, err := app.CopyStore(ctx, r.Config, "bolt:"+prepared, "etcd:", replace, io.Discard); err != nil {
		return err
	}
	return os.Remove(r.fillingMark())
}

// giveToOwner gives the store's files to the owner of their directory, if root created them. The service couldn't open them otherwise.
func giveToOwner(path string) error {
	dir, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close() //nolint:errcheck // Closing a directory loses no data.

	info, err := dir.Stat(".")
	if err != nil {
		return err
	}
	if os.Getuid() != 0 {
		return nil
	}
	owner, _ := info.Sys().(*syscall.Stat_t)

	var errs []error // Each file gets its try.
	for _, ending := range []string{"", ".lock", ".ballast", ".output", ".head"} {
		fileInfo, err := dir.Lstat(filepath.Base(path) + ending)
		if err != nil {
			continue
		}

		stat, _ := fileInfo.Sys().(*syscall.Stat_t)
		hasOtherLinks := !fileInfo.IsDir() && stat.Nlink != 1 // A hard link could lead to any file of root.
		if stat.Uid == 0 && !hasOtherLinks {
			errs = append(errs, dir.Lchown(fileInfo.Name(), int(owner.Uid), int(owner.Gid)))
		}
	}
	return errors.Join(errs...)
}

// reportBlockedClusters prints the runs that block a cluster because their outcome is unknown. An error in one cluster doesn't hide
// the runs of the others.
func (r *recovery) reportBlockedClusters(ctx context.Context, st store.Store) error {
	return st.View(ctx, func(tx store.Tx) error {
		var errs []error
		for _, c := range r.Config.Clusters {
			lost, err := runs.LostOn(tx, c.Name)
			errs = append(errs, err)
			if len(lost) > 0 {
				r.Say(fmt.Sprintf("Changes on @%s wait, because nobody knows how run %s ended. "+
					"Check the cluster, then type `acknowledge %s`.",
					c.Name, strings.Join(lost, " and "), lost[0]))
			}
		}
		return errors.Join(errs...)
	})
}
