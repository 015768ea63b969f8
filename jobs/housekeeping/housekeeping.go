// Package housekeeping does what needs no request: it removes old records and
// copies, cleans up what runs leave on nodes, checks contact and roles, follows
// the list of problems, starts what follows an
// export, makes up missing copies, and compares the nodes with the store.
// It changes a cluster only by runs.
package housekeeping

import (
	"context"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/executor"
	"alsbot/internal/backup"
	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/jobs"
	"alsbot/jobs/appowners"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// Housekeeper looks after records, nodes and copies. New makes it and Run starts it.
type Housekeeper struct {
	reconciler
	cfg    *config.Config
	st     store.Store
	ledger *runs.Ledger
	exec   executor.Runner
	engine *jobs.Engine
	prober *reach.Prober
	log    *slog.Logger
	logged logOnce
	// copiesChanged wakes the goroutine that makes up missing copies.
	copiesChanged chan struct{}
}

// Options are the parts of an Housekeeper.
type Options struct {
	Config *config.Config
	Store  store.Store
	Ledger *runs.Ledger // The ledger must have been created with Hooks.
	Runner executor.Runner
	Engine *jobs.Engine // The engine's Ended option must call Housekeeper.Ended.
	Log    *slog.Logger
}

// New returns an Housekeeper that has not started anything.
func New(o Options) *Housekeeper {
	prober := reach.NewProber(o.Config, o.Runner)
	if o.Engine != nil {
		prober = o.Engine.Prober()
	}
	return &Housekeeper{
		reconciler: reconciler{o.Config, o.Store, o.Runner, prober},
		cfg:        o.Config, st: o.Store, ledger: o.Ledger, exec: o.Runner, engine: o.Engine,
		prober: prober, log: o.Log, logged: logOnce{said: map[string]string{}}, copiesChanged: make(chan struct{}, 1),
	}
}

// Hooks returns the hooks that the ledger calls in the transaction that ends a run.
func Hooks(cfg *config.Config) []runs.EndHook {
	return []runs.EndHook{followUp(cfg), noteRehearsal(cfg), relateFailure(cfg), reportReading(cfg), noteRemoteFiles, planRecheck,
		reportStoppedSequence(cfg), reportDropped(cfg), mentionPeople(cfg), countFailures(cfg),
		report.RecordInstalled, judgeUrgency(cfg), appowners.NotifyOwners(cfg)}
}

// Ended starts the runs that follow a finished run, and removes its files from the nodes. The files of a lost run stay, so that
// people can inspect them.
func (hk *Housekeeper) Ended(ctx context.Context, r runs.Run) {
	hk.kickFollowers(r)
	if r.Request.Operation == backup.Fetch.Name && r.State == runs.Succeeded {
		hk.findMissingCopies()
	}
	if r.State != runs.Lost {
		hk.clean(ctx, r, unreachable{})
	}

	if c, isConfigured := hk.cfg.Cluster(r.Request.Cluster); isConfigured && r.Effect != model.Read && !r.Request.Dry {
		hk.logUnlessDone(ctx, "updating the alerts of @"+c.Name, hk.refresh(ctx, c))
	}
}

const (
	housekeepingEvery = time.Hour
	cleanupEvery      = 10 * time.Minute
)

// Run works at once and then at intervals, until ctx ends. Only the check of contact and roles waits for its first interval.
func (hk *Housekeeper) Run(ctx context.Context) error {
	g, gctx := errgroup.WithContext(ctx)
	g.Go(func() error { every(gctx, housekeepingEvery, hk.housekeeping); return nil })
	g.Go(func() error { hk.checkClusters(gctx); return nil })
	g.Go(func() error { // Copies have their own goroutine, because a disk may be slow or may hang.
		keeper := &copyKeeper{cfg: hk.cfg, st: hk.st, log: hk.log, logged: &hk.logged}
		every(gctx, housekeepingEvery, func(ctx context.Context, _ time.Duration) {
			hk.logUnlessDone(ctx, "looking after the copies of archives on this host", keeper.pruneCopies(ctx, time.Now()))
			hk.findMissingCopies()
		})
		return nil
	})

	g.Go(func() error { hk.catchUpCopies(gctx); return nil })
	g.Go(func() error { hk.refreshAfterMutes(gctx); return nil })
	tokens := hk.st.Watch(gctx, problemstore.RefusedTokens.Name)
	g.Go(func() error {
		for range tokens {
			hk.logUnlessDone(gctx, "following the problems of alsbot itself", hk.followOwn(gctx))
		}
		return nil
	})

	if len(hk.cfg.Store.Snapshots.To) > 0 {
		g.Go(func() error {
			every(gctx, housekeepingEvery, func(ctx context.Context, _ time.Duration) {
				hk.logUnlessDone(ctx, "taking a snapshot of the store", hk.takeSnapshots(ctx))
			})
			return nil
		})
	}

	g.Go(func() error {
		every(gctx, cleanupEvery, func(ctx context.Context, _ time.Duration) {
			hk.logUnlessDone(ctx, "cleaning up after runs on nodes", hk.cleanup(ctx))
			hk.logUnlessDone(ctx, "looking for automatic undos that take long", hk.reportSlowRepairs(ctx))
			const onlyIfDue = false
			hk.logUnlessDone(ctx, "counting refusals in the audit log", hk.ledger.FlushRefusals(ctx, onlyIfDue))
		})
		return nil
	})

	g.Go(func() error {
		hk.whilePending(gctx, rechecks.Name, recheckEvery, "looking again at what runs have restarted", hk.recheckRoles)
		return nil
	})

	g.Go(func() error {
		hk.whilePending(gctx, runs.ApprovalsBucket, remindEvery, "reminding approvers", hk.remindApprovers)
		return nil
	})

	return g.Wait()
}

// every calls fn at once and then at each interval, until ctx ends. fn gets the
// time since its last call, 0 at first.
func every(ctx context.Context, interval time.Duration, fn func(ctx context.Context, passed time.Duration)) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for passed := time.Duration(0); ; passed = interval {
		fn(ctx, passed)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// whilePending calls fn at each interval until ctx ends. When fn reports that no work is pending, the next call waits for a
// change of the bucket, so that an idle alsbot doesn't wake up. doing names the work in the log.
func (hk *Housekeeper) whilePending(ctx context.Context, bucket string, interval time.Duration, doing string,
	fn func(context.Context) (pending bool, err error)) {
	changed := hk.st.Watch(ctx, bucket)
	every(ctx, interval, func(ctx context.Context, _ time.Duration) {
		pending, err := fn(ctx)
		hk.logUnlessDone(ctx, doing, err)
		if !pending && err == nil {
			<-changed // The channel closes when ctx ends.
		}
	})
}

// housekeeping removes what is old and warns of what is overdue. passed is the
// time since the last call.
func (hk *Housekeeper) housekeeping(ctx context.Context, passed time.Duration) {
	if passed == 0 {
		hk.logUnlessDone(ctx, "indexing the records of backups", hk.indexBackups(ctx))
	} else { // After a start, the snapshot that is due gets its chance first.
		hk.logUnlessDone(ctx, "following the problems of alsbot itself", hk.followOwn(ctx))
	}

	by, err := hk.retentionTime(ctx, time.Now(), passed)
	if err == nil {
		err = hk.prune(ctx, by)
	}

	hk.logUnlessDone(ctx, "removing old records", err)
	hk.logUnlessDone(ctx, "looking at backups and nodes", hk.followAll(ctx))
	hk.logUnlessDone(ctx, "removing old packages from hosts", hk.expireKept(ctx, time.Now()))
	hk.logUnlessDone(ctx, "looking for maintenance mode that was left on", hk.watchMaintenance(ctx))
}

func (hk *Housekeeper) logUnlessDone(ctx context.Context, doing string, err error) {
	if err != nil && ctx.Err() == nil {
		hk.log.Error(doing, "error", err)
	}
}
