// Package aptpins makes alsbot's file of apt pins on each plain host follow the list of held versions, in both directions.
//
// A pass compares the list with each machine's record, and calls only the hosts where the two differ. So a pass may be repeated or
// interrupted at any time. There is one just before a run's end changes the list, one after each check of a cluster, and one in the
// background whenever the list has changed.
//
// Only a host's owner writes its pins. A host whose runs_dir belongs to another installation is never called.
package aptpins

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/jobs/planner"
	"alsbot/jobs/reach"
	"alsbot/store"
)

const (
	// patience is how long a result waits for the pins. The background does what is left.
	patience = time.Minute
	// The background tries silent hosts again at the first interval while a version is held, and otherwise at the second.
	whileHeld = 5 * time.Minute
	whileIdle = time.Hour
)

// Keeper writes and lifts the pins.
type Keeper struct {
	cfg     *config.Config
	st      store.Store
	planner *planner.Planner
	prober  *reach.Prober
	log     *slog.Logger
	// busy lets one pass at a time work on each cluster.
	busy map[string]chan struct{}
	wake chan struct{}
}

// New returns a Keeper that has not started anything.
func New(p *planner.Planner, prober *reach.Prober, log *slog.Logger) *Keeper {
	k := &Keeper{cfg: p.Config, st: p.Store, planner: p, prober: prober, log: log,
		busy: map[string]chan struct{}{}, wake: make(chan struct{}, 1)}
	for _, c := range k.cfg.Clusters {
		if c.IsHosts() {
			k.busy[c.Name] = make(chan struct{}, 1)
		}
	}
	return k
}

// Run makes the passes in the background until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	changed := k.st.Watch(ctx, machinestore.ClusterItems.Name)
	for ctx.Err() == nil && len(k.busy) > 0 {
		k.follow(ctx, pass{retries: true})
		pause := whileHeld
		if held, err := k.held(ctx); err == nil && len(held) == 0 {
			pause = whileIdle
		}

		select {
		case <-ctx.Done():
		case <-changed:
		case <-k.wake:
		case <-time.After(pause):
		}
	}
}

func (k *Keeper) held(ctx context.Context) (all cases, err error) {
	err = k.st.View(ctx, func(tx store.Tx) (err error) {
		all, err = machinestore.Suspects(tx)
		return err
	})
	return all, err
}

// ReviewSuspects is that of the planner, and also lifts the pins of what it releases.
func (k *Keeper) ReviewSuspects(ctx context.Context, r runs.Run) error {
	err := k.planner.ReviewSuspects(ctx, r)
	k.followBriefly(ctx, pass{})
	return err
}

// followBriefly is follow for a caller whom somebody is waiting for.
func (k *Keeper) followBriefly(ctx context.Context, p pass) (wasDue bool) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return k.follow(ctx, p)
}

// follow makes a pass, and reports whether a host was due. A failure is only logged, because the next pass finds the same work.
func (k *Keeper) follow(ctx context.Context, p pass) (wasDue bool) {
	var all sync.WaitGroup
	complain := func(cluster string, err error) {
		if err != nil && ctx.Err() == nil && !errors.Is(err, store.ErrUnavailable) {
			k.log.Error("pinning the versions that are held back", "cluster", cluster, "error", err)
		}
	}

	clusters := p.only
	if clusters == nil {
		clusters = slices.Collect(maps.Keys(k.busy))
	}

	for _, cluster := range clusters {
		due, err := k.dueOn(ctx, cluster, p)
		complain(cluster, err)
		if len(due) > 0 {
			wasDue = true
			all.Go(func() { complain(cluster, k.followOn(ctx, cluster, p)) })
		}
	}

	all.Wait()
	return wasDue
}
