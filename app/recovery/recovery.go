// Package recovery is `alsbot recover`. It brings an alsbot back on a new machine, from its config and its keys.
//
// It first only reads: the store, the nodes, the locations and a snapshot. Then it restores that snapshot, adopts the backups that the
// store doesn't know, and takes over the nodes. Each of those steps finds out by itself what is left to do.
//
// A snapshot isn't trusted, so restore.go ends all work that it has.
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
	// Snapshot is the name or the path of the snapshot to restore, or NoSnapshot. By default it is the newest sound one.
	Snapshot string
	// Installations names lost installations, for when the locations and the nodes have several.
	Installations []string
	// Verify has all adopted files read in full.
	Verify bool

	// Say prints a line for people, and Table prints rows below their heads. Progress says how far a step is.
	Say      func(line string)
	Table    func(rows [][]string)
	Progress func(step string, done, all int)
	// Confirm asks whether the old alsbot is off. An error ends the recovery before it has written anything.
	Confirm func() error
}

// ErrUnfinished is the error of a recovery that has done what it could, and has said what is left.
var ErrUnfinished = errors.New("the recovery is incomplete")

// recovery is one run of the command.
type recovery struct {
	Options
	exec      executor.Runner
	own       ownStore
	nodes     []*node
	locations []*location
	lost      []string // lost has the installations from which this one takes over.
	findings
}

// betweenSteps is where tests kill a recovery, besides at each commit.
const betweenSteps = "recovery-step"

// Run recovers. The error is ErrUnfinished if running it again may do more.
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
	if err == nil {
		err = r.Confirm()
	}
	if err == nil {
		err = r.requireQuiet(ctx)
	}
	if err == nil && snapshot != nil {
		err = r.restore(ctx, snapshot)
	}
	if err != nil {
		return err
	}

	crashpoint.Point(betweenSteps)
	if err := r.carryOn(ctx); err != nil {
		return err
	}
	return r.conclude()
}

// survey shows what was found, and returns the snapshot to restore, or nil.
func (r *recovery) survey(ctx context.Context) (*candidate, error) {
	if err := errors.Join(ctx.Err(), r.chooseLost()); err != nil {
		r.flush(r.Say)
		return nil, err
	}
	r.sortFiles()
	snapshot, err := r.openSnapshot(ctx)
	r.showFound(snapshot)
	return snapshot, errors.Join(err, ctx.Err())
}

// carryOn does the steps that work on the store in its place.
func (r *recovery) carryOn(ctx context.Context) (err error) {
	st, err := app.OpenStore(r.Config)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, app.KeepHead(r.Config, st), st.Close()) }()

	var id installation.Identity
	if err := st.Update(ctx, func(tx store.Tx) (err error) { id, err = installation.Succeed(tx, r.lost); return err }); err != nil {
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

	return errors.Join(ctx.Err(), r.noteBlocked(ctx, st))
}

func (r *recovery) cleanUp() {
	_ = os.RemoveAll(r.workDir()) // The next recovery removes what is left.
	if err := giveToOwner(r.Config.Store.Path); err != nil {
		r.Say("The store's files may still belong to root: " + err.Error())
	}
}

// atOnce is how many nodes or records are read at the same time.
const atOnce = 16

// each calls fn for all items, several at once, and reports the progress. It leaves the rest out when ctx ends.
func each[T any](ctx context.Context, r *recovery, step string, items []T, fn func(T)) {
	var g errgroup.Group
	g.SetLimit(atOnce)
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
