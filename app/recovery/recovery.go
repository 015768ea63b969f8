// Package recovery is `alsbot recover`. It brings an alsbot back on a new machine, from its config and its keys.
//
// It first only reads: the store, the nodes, the locations and a snapshot. Then it restores that snapshot, adopts the backups that the
// store doesn't know, and takes over the nodes. Each of those steps finds out by itself what is left to do, so it can be repeated.
//
// A snapshot isn't trusted, so restore.go ends all work that the snapshot contains.
package recovery

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"

	"golang.org/x/sync/errgroup"

	"alsbot/app"
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/store"
	"alsbot/store/crashpoint"
	"alsbot/store/installation"
)

// NoSnapshot is the value of Options.Snapshot that restores none.
const NoSnapshot = "none"

// Options say what a recovery works with.
type Options struct {
	Config *config.Config
	// Snapshot is the name or the path of the snapshot to restore, or NoSnapshot. The default is the newest snapshot that opens.
	Snapshot string
	// Installations names the lost installations. It is needed if the locations and the nodes show several.
	Installations []string
	// Verify makes the recovery read all adopted files in full.
	Verify bool

	// Say prints a line for people. Table prints rows, of which the first contains the headings. Progress reports how far a step is.
	Say      func(line string)
	Table    func(rows [][]string)
	Progress func(step string, done, all int)
	// Confirm asks whether the old alsbot is off. An error ends the recovery before it has written anything.
	Confirm func() error
}

// ErrUnfinished is the error of a recovery that did what it could, and printed what is left to do.
var ErrUnfinished = errors.New("the recovery is incomplete")

// recovery is one run of the command.
type recovery struct {
	Options
	exec      executor.Runner
	own       ownStore
	nodes     []*node
	locations []*location
	lost      []string // lost contains the installations from which this one takes over.
	findings
}

// betweenSteps is where tests kill a recovery, besides at each commit.
const betweenSteps = "recovery-step"

// Run carries out `alsbot recover`: it restores a snapshot of the store, records the backups that it finds, and takes over the nodes from
// the lost alsbot. It changes nothing before the person confirms. The error is ErrUnfinished if running it again may achieve more.
func Run(ctx context.Context, o Options) error {
	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // All commands on the nodes have ended when the connections are closed.

	r := &recovery{Options: o, exec: exec}
	if err := r.readStore(ctx); err != nil {
		return err
	}
	defer r.cleanUp()

	r.inspectNodes(ctx)
	r.readLocations(ctx)
	snapshot, err := r.survey(ctx)
	if err != nil {
		return err
	}

	if err := r.Confirm(); err != nil {
		return err
	}
	if err := r.requireOldBotIdle(ctx); err != nil {
		return err
	}

	if snapshot != nil {
		if err := r.restore(ctx, snapshot); err != nil {
			return err
		}
	}

	crashpoint.Point(betweenSteps)
	if err := r.adoptAndTakeOver(ctx); err != nil {
		return err
	}
	return r.conclude()
}

// survey decides which alsbot installation is lost, shows what was found on the nodes and in the buckets and directories, and returns the
// snapshot of the store to restore, or nil. It also fails if ctx has ended, because what was found is then incomplete.
func (r *recovery) survey(ctx context.Context) (*candidate, error) {
	if err := errors.Join(ctx.Err(), r.chooseLost()); err != nil {
		r.flush(r.Say)
		return nil, err
	}
	r.classifyFiles()

	// The findings are shown even after an error, because they explain it.
	snapshot, err := r.openSnapshot(ctx)
	r.showFound(snapshot)
	return snapshot, errors.Join(err, ctx.Err())
}

// adoptAndTakeOver opens the store that the config names, and makes it the successor of the lost alsbot installations. Then it records
// (adopts) the backups that the store doesn't know, and becomes the owner of the nodes. With --verify, it reads the adopted files in full.
func (r *recovery) adoptAndTakeOver(ctx context.Context) (err error) {
	st, err := app.OpenStore(r.Config)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, app.KeepHead(r.Config, st), st.Close()) }()

	var id installation.Identity
	err = st.Update(ctx, func(tx store.Tx) (err error) {
		id, err = installation.Succeed(tx, r.lost)
		return err
	})
	if err != nil {
		return err
	}

	r.lost, r.own.id = id.Formerly, id
	if err := r.adopt(ctx, st); err != nil {
		return fmt.Errorf("adopting the backups: %w", err)
	}

	crashpoint.Point(betweenSteps)
	r.takeOver(ctx, id)
	crashpoint.Point(betweenSteps)

	if r.Verify {
		if err := r.verify(ctx, st); err != nil {
			return err
		}
	}

	// The steps above skip work without an error if ctx ends, so that is checked here.
	return errors.Join(ctx.Err(), r.reportBlockedClusters(ctx, st))
}

// cleanUp removes the work directory, and gives the store's files to the owner of their directory.
func (r *recovery) cleanUp() {
	_ = os.RemoveAll(r.workDir()) // The next recovery removes what is left.
	if err := giveToOwner(r.Config.Store.Path); err != nil {
		r.Say("The store's files may still belong to root: " + err.Error())
	}
}

// maxParallel is how many nodes or records are read at the same time.
const maxParallel = 16

// forEachParallel calls fn for all items, several at once, and reports the progress of step. It skips the remaining items when ctx ends.
func forEachParallel[T any](ctx context.Context, r *recovery, step string, items []T, fn func(T)) {
	var g errgroup.Group
	g.SetLimit(maxParallel)
	var mu sync.Mutex
	done := 0
	r.Progress(step, done, len(items))

	for _, item := range items {
		g.Go(func() error {
			if ctx.Err() == nil {
				fn(item)
			}

			mu.Lock()
			defer mu.Unlock()
			done++
			r.Progress(step, done, len(items))
			return nil
		})
	}

	_ = g.Wait() // No call returns an error.
}
