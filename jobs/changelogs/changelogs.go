// Package changelogs gives operations the fixes that the changelogs of their updates list. It takes them from the store, and makes one
// node download each changelog that the store lacks. A download belongs to no run, so a failed download makes no run fail.
//
// An operation says which changelogs it needs, and finds them in its cluster's History. No digest covers a changelog, because it may
// arrive at any moment.
package changelogs

import (
	"context"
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
	// waitLimit is how long a request waits for changelogs. Those that come later count from the next reading.
	waitLimit = 30 * time.Second
	// downloadLimit leaves a slow mirror enough time for a kernel.
	downloadLimit = 15 * time.Minute
	// retryAfter is how long reads leave a failed download alone. A request tries it again at once.
	retryAfter = 15 * time.Minute
	// downloadsPerNode is how many downloads a node runs at once. The script's check of the free space relies on this number.
	downloadsPerNode = 4
)

var stepRead = model.StepID{Key: "os-changelog", Label: "read a changelog"}

// Library answers from the store, and reads in the background what the store lacks.
type Library struct {
	store  store.Store
	prober *reach.Prober
	log    *slog.Logger
	wake   chan struct{}

	mu      sync.Mutex
	open    map[changelog.Span]*download // open contains the downloads that wait or run.
	ordered []*download                  // ordered contains the downloads that Run hasn't taken yet.
}

// download is one attempt to read the changelog of a span of versions.
type download struct {
	order    changelog.Ordering
	cluster  model.Cluster
	failures int // failures counts the earlier attempts.
	done     chan struct{}
}

// node returns the node that downloads. Each attempt uses the next node, in case the last node caused the failure.
func (d *download) node() string { return d.order.Nodes[d.failures%len(d.order.Nodes)] }

// New returns a library that downloads nothing until Run is called.
func New(st store.Store, prober *reach.Prober, log *slog.Logger) *Library {
	return &Library{store: st, prober: prober, log: log, wake: make(chan struct{}, 1), open: map[changelog.Span]*download{}}
}

// Consult puts into c.History what an operation such as `os status` needs to know about the pending updates in the results rs.
// That is the fixes that their changelogs list, and since when each machine's fixes have been waiting. It orders the download of missing
// changelogs, and waits for them if the operation asks for that. When the context waiting ends, Consult goes on without the downloads.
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
		stored := c.History.Changelogs[order.Span]
		if needsDownload(stored, needs.Wait) {
			started = append(started, l.order(order, *c, stored.Failures))
		}
	}

	if !needs.Wait || len(started) == 0 {
		return nil
	}

	waiting, cancel := context.WithTimeout(waiting, waitLimit)
	defer cancel()

	for _, d := range started {
		select {
		case <-d.done:
		case <-waiting.Done():
		}
	}

	return l.load(ctx, needs.Orders, c)
}

// needsDownload reports whether a changelog has to be downloaded, given what the store contains of it. A failed download is repeated
// after retryAfter, or at once if a request is waiting for it.
func needsDownload(stored changelog.Fixes, requestIsWaiting bool) bool {
	// No download has been tried yet.
	if stored.Read.IsZero() {
		return true
	}
	if stored.Failures > 0 {
		return requestIsWaiting || time.Since(stored.Read) > retryAfter
	}
	return stored.IsOutdated()
}

// load reads into c.History the stored changelogs that the orders ask for. It also reads, as Clocks, since when each fix has been
// waiting to be installed on each machine.
func (l *Library) load(ctx context.Context, orders []changelog.Ordering, c *model.Cluster) error {
	c.History.Changelogs = map[changelog.Span]changelog.Fixes{}
	c.History.Clocks = map[string][]machine.Fix{}
	return l.store.View(ctx, func(tx store.Tx) error {
		records, err := machinestore.Of(tx, c.Name)
		if err != nil {
			return err
		}
		for node, record := range records {
			c.History.Clocks[node] = record.Fixes
		}

		for _, order := range orders {
			fixes, err := changelogstore.Get(tx, order.Span)
			if err != nil {
				return err
			}
			c.History.Changelogs[order.Span] = fixes
		}

		return nil
	})
}

// order hands the download of a changelog to Run, and returns it. If the same changelog is already waiting or being downloaded, order
// returns that download. failures is the number of earlier attempts that failed.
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

// Run downloads the changelogs that were ordered, at most downloadsPerNode at once on each node, until ctx ends.
// Downloads that are unfinished at that moment are ordered again when the cluster's updates are next read.
func (l *Library) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()

	semaphores := map[machine.Name]chan struct{}{}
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
			if semaphores[node] == nil {
				semaphores[node] = make(chan struct{}, downloadsPerNode)
			}
			semaphore := semaphores[node]
			running.Go(func() { l.carryOut(ctx, d, semaphore) })
		}
	}
}

// carryOut downloads a changelog as soon as the semaphore of its node allows it, and then marks the download as done.
func (l *Library) carryOut(ctx context.Context, d *download, semaphore chan struct{}) {
	defer func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.open, d.order.Span)
		close(d.done)
	}()

	select {
	case semaphore <- struct{}{}:
		defer func() { <-semaphore }()
	case <-ctx.Done():
		return
	}

	if err := l.downloadAndStore(ctx, d); err != nil && ctx.Err() == nil {
		l.log.Warn("a changelog couldn't be stored", "source", d.order.Source, "error", err)
	}
}

// downloadAndStore downloads a changelog and stores its fixes. A failed download is no error: the failure is stored instead.
func (l *Library) downloadAndStore(ctx context.Context, d *download) error {
	var stored changelog.Fixes
	err := l.store.View(ctx, func(tx store.Tx) (err error) {
		stored, err = changelogstore.Get(tx, d.order.Span)
		return err
	})
	if err != nil {
		return err
	}

	// Another download of the same changelog may have ended after the caller read the store.
	isUpToDate := !stored.Read.IsZero() && stored.Failures == 0 && !stored.IsOutdated()
	if isUpToDate {
		return nil
	}

	step := stepRead.Probe(d.node(), apt.ChangelogCommand(d.order)).Tolerated().WithLimit(downloadLimit)
	results, _ := l.prober.Probe(ctx, d.cluster, []model.Step{step}) // The result of a tolerated step contains its failure.
	if ctx.Err() != nil {
		return ctx.Err()
	}

	fixes := apt.ReadChangelog(d.order, results[0], time.Now().UTC().Round(0))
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
