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

// This file looks at the store that the config names, and puts another one in its place.

// ownStore is what the store had when the recovery began.
type ownStore struct {
	exists, hasRuns bool
	id              installation.Identity
	snapshot        string // snapshot is what an earlier recovery has restored.
}

func (r *recovery) readStore(ctx context.Context) error {
	s := r.Config.Store
	if _, err := os.Stat(filepath.Dir(s.Path)); err != nil {
		return fmt.Errorf("store.path needs its directory: create it, and make the bot's user its owner: %w", err)
	}
	if _, err := os.Stat(s.Path); s.Engine != "etcd" && errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	st, err := app.OpenCopy(r.Config)
	if errors.Is(err, store.ErrHeld) && s.Engine == "etcd" { // A process that was killed keeps etcd until its lease ends.
		r.Progress("waiting for the end of another alsbot's lease", 0, 0)
		for end := time.Now().Add(2 * s.Etcd.Lease); errors.Is(err, store.ErrHeld) && time.Now().Before(end) && ctx.Err() == nil; {
			time.Sleep(time.Second)
			st, err = app.OpenCopy(r.Config)
		}
	}

	switch {
	case errors.Is(err, store.ErrHeld):
		return fmt.Errorf("alsbot runs, so nothing was changed. Stop it, and %s: %w", again, err)
	case errors.Is(err, store.ErrDamaged):
		if _, absent := os.Stat(r.fillingMark()); absent == nil && s.Engine == "etcd" {
			return nil
		}
		return fmt.Errorf("%w. To recover without that store, %s, and %s", err, r.moveAway(), again)
	case err != nil:
		return err
	}

	r.own.exists = true
	return errors.Join(st.View(ctx, func(tx store.Tx) error {
		var unlisted, unnamed, unread error
		r.own.hasRuns, unlisted = snapshots.HasRuns(tx)
		r.own.id, unnamed = installation.Get(tx)
		r.own.snapshot, unread = installation.Snapshot(tx)
		return errors.Join(unlisted, unnamed, unread)
	}), st.Close())
}

// moveAway says how to get the present store out of the way.
func (r *recovery) moveAway() string {
	if r.Config.Store.Engine == "etcd" {
		return "set another store.etcd.prefix"
	}
	path := r.Config.Store.Path
	return "run `mv " + shell.Names(path, fmt.Sprintf("%s.old-%d", path, time.Now().Unix())) + "`"
}

// workDir is beside the store, so that a snapshot can take the store's place in one step.
func (r *recovery) workDir() string { return r.Config.Store.Path + ".recovery" }

// install puts a prepared file in the place of a store that has no runs. The file of such a store stays under another name.
func (r *recovery) install(ctx context.Context, prepared string) error {
	if err := r.readStore(ctx); err != nil {
		return err
	}
	if r.own.hasRuns {
		return errors.New("the store has got runs meanwhile, so nothing was changed. Keep alsbot stopped, and " + again)
	}

	path := r.Config.Store.Path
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

// fillingMark is a file that exists while etcd may have only a part of a snapshot. The next recovery may then begin again.
func (r *recovery) fillingMark() string { return r.Config.Store.Path + ".filling" }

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

// giveToOwner hands the store's files to the owner of their directory, if root has made them. The service couldn't open them otherwise.
func giveToOwner(path string) error {
	dir, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close() //nolint:errcheck // Closing a directory loses no data.

	info, err := dir.Stat(".")
	if err != nil || os.Getuid() != 0 {
		return err
	}

	owner, _ := info.Sys().(*syscall.Stat_t)
	for _, ending := range []string{"", ".lock", ".ballast", ".output", ".head"} {
		made, absent := dir.Lstat(filepath.Base(path) + ending)
		if absent != nil {
			continue
		}
		// A second link could lead to any file of root's.
		if stat, _ := made.Sys().(*syscall.Stat_t); stat.Uid == 0 && (made.IsDir() || stat.Nlink == 1) {
			err = errors.Join(err, dir.Lchown(made.Name(), int(owner.Uid), int(owner.Gid)))
		}
	}

	return err
}

// noteBlocked names the runs that block a cluster, because their outcome is unknown.
func (r *recovery) noteBlocked(ctx context.Context, st store.Store) error {
	return st.View(ctx, func(tx store.Tx) (err error) {
		for _, c := range r.Config.Clusters {
			lost, unread := runs.LostOn(tx, c.Name)
			err = errors.Join(err, unread)
			if len(lost) > 0 {
				r.Say(fmt.Sprintf("Changes on @%s wait, because nobody knows how run %s ended. "+
					"Check the cluster, then type `acknowledge %s`.",
					c.Name, strings.Join(lost, " and "), lost[0]))
			}
		}
		return err
	})
}
