// Package changelogs tells operations what the changelogs of their updates name. It takes the answers from the store, and has one
// node download each changelog that the store lacks. A download belongs to no run, so its failure fails nothing.
//
// An operation says which changelogs it needs, and finds them in its cluster's History. No digest covers a changelog, because it may
// arrive at any moment.
package changelogs

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/records/changelogstore"
	"alsbot/internal/records/machinestore"
	"alsbot/jobs/reach"
	"alsbot/store"
)

const (
	// patience is how long a request waits for changelogs. Those that come later count from the next reading.
	patience = 30 * time.Second
	// downloadLimit leaves a slow mirror the time for a kernel.
	downloadLimit = 15 * time.Minute
	// retryAfter is how long reads leave a failed download alone. A request tries it again at once.
	retryAfter = 15 * time.Minute
	// atOnce is how many downloads a node runs together. The script's check of the free space relies on this number.
	atOnce = 4
)

var stepRead = model.StepID{Key: "os-changelog", Label: "read a changelog"}

// Library answers from the store, and reads in the background what the store lacks.
type Library struct {
	store  store.Store
	prober *reach.Prober
	log    *slog.Logger
	wake   chan struct{}

	mu      sync.Mutex
	open    map[changelog.Span]*download // open has the downloads that wait or run.
	ordered []*download                  // ordered has the downloads that Run hasn't taken yet.
}

// download is one attempt to read a span.
type download struct {
	order    changelog.Ordering
	cluster  model.Cluster
	failures int // failures counts the earlier attempts.
	done     chan struct{}
}

// node returns the node that downloads. Each attempt has another one, in case the failure was that node's.
func (d *download) node() string { return d.order.Nodes[d.failures%len(d.order.Nodes)] }

// New returns a library that downloads nothing until Run is called.
func New(st store.Store, prober *reach.Prober, log *slog.Logger) *Library {
	return &Library{store: st, prober: prober, log: log, wake: make(chan struct{}, 1), open: map[changelog.Span]*download{}}
}

// Consult puts into a cluster's history what an operation needs to know about the updates in some results: what their changelogs
// name, and since when each machine's fixes have been waiting. If waiting ends, it no longer waits for downloads.
func (l *Library) Consult(ctx, waiting context.Context, op model.Operation, r model.Request, c *model.Cluster, rs model.Results) error {
	if op.Changelogs == nil {
		return nil
	}

	needs := op.Changelogs(r, *c, rs)
	if err := l.load(ctx, needs.Orders, c); err != nil {
		return err
	}

	var started []*download
	for _, order := range needs.Orders {
		known := c.History.Changelogs[order.Span]
		mayPass := known.Failures > 0 && (needs.Wait || time.Since(known.Read) > retryAfter)
		if known.Read.IsZero() || mayPass || known.IsOutdated() && known.Failures == 0 {
			started = append(started, l.order(order, *c, known.Failures))
		}
	}

	if !needs.Wait || len(started) == 0 {
		return nil
	}

	waiting, cancel := context.WithTimeout(waiting, patience)
	defer cancel()

	for _, d := range started {
		select {
		case <-d.done:
		case <-waiting.Done():
		}
	}

	return l.load(ctx, needs.Orders, c)
}

// load reads the store's answers into a cluster's history.
func (l *Library) load(ctx context.Context, orders []changelog.Ordering, c *model.Cluster) error {
	c.History.Changelogs = map[changelog.Span]changelog.Fixes{}
	c.History.Clocks = map[string][]machine.Fix{}
	return l.store.View(ctx, func(tx store.Tx) error {
		records, err := machinestore.Of(tx, c.Name)
		for node, record := range records {
			c.History.Clocks[node] = record.Fixes
		}
		for _, order := range orders {
			fixes, unread := changelogstore.Get(tx, order.Span)
			c.History.Changelogs[order.Span] = fixes
			err = errors.Join(err, unread)
		}
		return err
	})
}

// order returns the download of a span, and orders one unless it is open already.
func (l *Library) order(order changelog.Ordering, c model.Cluster, failures int) *download {
	l.mu.Lock()
	defer l.mu.Unlock()

	if d, isOpen := l.open[order.Span]; isOpen {
		return d
	}

	d := &download{order: order, cluster: c, failures: failures, done: make(chan struct{})}
	l.open[order.Span] = d
	l.ordered = append(l.ordered, d)
	select {
	case l.wake <- struct{}{}:
	default: // Run has been woken already.
	}

	return d
}

// Run carries out the downloads until ctx ends. The next reading orders again what is lost then.
func (l *Library) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()

	turns := map[machine.Name]chan struct{}{}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-l.wake:
		}

		l.mu.Lock()
		ordered := l.ordered
		l.ordered = nil
		l.mu.Unlock()

		for _, d := range ordered {
			node := machine.Name{Cluster: d.cluster.Name, Node: d.node()}
			if turns[node] == nil {
				turns[node] = make(chan struct{}, atOnce)
			}
			turn := turns[node]
			running.Go(func() { l.carryOut(ctx, d, turn) })
		}
	}
}

// carryOut reads a span when its node has room, and stores the result.
func (l *Library) carryOut(ctx context.Context, d *download, turn chan struct{}) {
	defer func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.open, d.order.Span)
		close(d.done)
	}()

	select {
	case turn <- struct{}{}:
		defer func() { <-turn }()
	case <-ctx.Done():
		return
	}

	if err := l.read(ctx, d); err != nil && ctx.Err() == nil {
		l.log.Warn("a changelog couldn't be stored", "source", d.order.Source, "error", err)
	}
}

func (l *Library) read(ctx context.Context, d *download) error {
	var stored changelog.Fixes
	err := l.store.View(ctx, func(tx store.Tx) (err error) {
		stored, err = changelogstore.Get(tx, d.order.Span)
		return err
	})

	// Another download of the span may have ended between the caller's look at the store and its order.
	if err != nil || !stored.Read.IsZero() && stored.Failures == 0 && !stored.IsOutdated() {
		return err
	}

	step := stepRead.Probe(d.node(), apt.ChangelogCommand(d.order)).Tolerated().WithLimit(downloadLimit)
	seen, _ := l.prober.Probe(ctx, d.cluster, []model.Step{step}) // The result of a tolerated step has its failure.
	if ctx.Err() != nil {
		return ctx.Err()
	}

	fixes := apt.ReadChangelog(d.order, seen[0], time.Now().UTC().Round(0))
	if fixes.Failures > 0 {
		fixes.Failures += d.failures
		l.log.Info("a changelog couldn't be read", "source", d.order.Source, "cluster", d.cluster.Name, "node", d.node(),
			"why", fixes.Unknown)
		if stored.IsOutdated() { // An outdated result is better than none.
			stored.Read, stored.Failures = fixes.Read, fixes.Failures
			fixes = stored
		}
	}

	return l.store.Update(ctx, func(tx store.Tx) error { return changelogstore.Put(tx, d.order.Span, fixes) })
}
