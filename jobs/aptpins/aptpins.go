// Package aptpins makes alsbot's file of apt pins on each plain host follow the list of held versions, in both directions.
//
// A pass compares the list with each machine's record, and calls only the hosts where the two differ. So a pass may be repeated or
// interrupted at any time. A pass is made just before a run's end changes the list, after each check of a cluster, and in the
// background whenever the list changed.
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
	// briefPassLimit is how long a result waits for the pins. The passes in the background do what is left.
	briefPassLimit = time.Minute
	// The background calls silent hosts again at the first interval while a version is held, and otherwise at the second.
	retryWhileHeld = 5 * time.Minute
	retryWhileIdle = time.Hour
)

// Keeper writes and lifts the pins.
type Keeper struct {
	cfg     *config.Config
	st      store.Store
	planner *planner.Planner
	prober  *reach.Prober
	log     *slog.Logger
	// busy contains a lock for each cluster of plain hosts, which lets one pass at a time work on the cluster.
	busy map[string]chan struct{}
	wake chan struct{}
}

// New returns a Keeper for the apt pins of all clusters of plain hosts. It starts no work in the background until Run is called.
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

// Run keeps the hosts' apt pins up to date until ctx ends. The pins keep apt from installing versions that alsbot holds back because a
// host failed with them. Run acts whenever that list may have changed, and at intervals to try unreachable hosts again.
func (k *Keeper) Run(ctx context.Context) {
	changed := k.st.Watch(ctx, machinestore.ClusterItems.Name)
	for ctx.Err() == nil && len(k.busy) > 0 {
		k.makePass(ctx, pass{retries: true})
		pause := retryWhileHeld
		if held, err := k.readHeldVersions(ctx); err == nil && len(held) == 0 {
			pause = retryWhileIdle
		}

		select {
		case <-ctx.Done():
		case <-changed:
		case <-k.wake:
		case <-time.After(pause):
		}
	}
}

// readHeldVersions reads from the store the package versions that are held back, as the open items about bad updates, by cluster.
func (k *Keeper) readHeldVersions(ctx context.Context) (held cases, err error) {
	err = k.st.View(ctx, func(tx store.Tx) (err error) {
		held, err = machinestore.Suspects(tx)
		return err
	})
	return held, err
}

// ReviewSuspects lets the planner inspect the hosts that failed with an update, and release the update's versions if the host is healthy
// again. It then removes the apt pins of the released versions, even after an error.
func (k *Keeper) ReviewSuspects(ctx context.Context, r runs.Run) error {
	err := k.planner.ReviewSuspects(ctx, r)
	k.makeBriefPass(ctx, pass{})
	return err
}

// makeBriefPass updates the hosts' apt pins like makePass, but within briefPassLimit, because somebody is waiting for the caller.
func (k *Keeper) makeBriefPass(ctx context.Context, p pass) (wasDue bool) {
	ctx, cancel := context.WithTimeout(ctx, briefPassLimit)
	defer cancel()
	return k.makePass(ctx, p)
}

// makePass writes the apt pins on each host where they may differ from the versions that alsbot holds back. It reports whether there was
// such a host. The clusters are handled concurrently. A failure is only logged, because the next call finds the same work.
func (k *Keeper) makePass(ctx context.Context, p pass) (wasDue bool) {
	var wg sync.WaitGroup
	logFailure := func(cluster string, err error) {
		if err == nil || ctx.Err() != nil {
			return
		}
		if !errors.Is(err, store.ErrUnavailable) {
			k.log.Error("pinning the versions that are held back", "cluster", cluster, "error", err)
		}
	}

	clusters := p.only
	if clusters == nil {
		clusters = slices.Collect(maps.Keys(k.busy))
	}

	for _, cluster := range clusters {
		due, err := k.hostsDueForPins(ctx, cluster, p)
		logFailure(cluster, err)
		if len(due) > 0 {
			wasDue = true
			wg.Go(func() { logFailure(cluster, k.updateClusterPins(ctx, cluster, p)) })
		}
	}

	wg.Wait()
	return wasDue
}
