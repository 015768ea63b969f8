// Package housekeeping does the work that needs no request. It removes old records and copies, cleans up what runs leave on nodes,
// checks contact and roles, keeps the alerts in line with the list of problems, starts the runs that follow a backup, catches up on
// missing copies, and compares the nodes with the store. It changes a cluster only by runs.
package housekeeping

import (
	"context"
	"log/slog"
	"sync"
	"time"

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

// Housekeeper maintains records, nodes and copies. New makes it and Run starts it.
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
	// copiesChanged wakes the goroutine that catches up on missing copies.
	copiesChanged chan struct{}
}

// Options are the parts of a Housekeeper.
type Options struct {
	Config *config.Config
	Store  store.Store
	Ledger *runs.Ledger // The ledger must have been created with Hooks.
	Runner executor.Runner
	Engine *jobs.Engine // The engine's Ended option must call Housekeeper.Ended.
	Log    *slog.Logger
}

// New returns a Housekeeper that has not started anything.
func New(o Options) *Housekeeper {
	prober := reach.NewProber(o.Config, o.Runner)
	if o.Engine != nil {
		prober = o.Engine.Prober()
	}

	return &Housekeeper{
		reconciler:    reconciler{cfg: o.Config, st: o.Store, exec: o.Runner, prober: prober},
		cfg:           o.Config,
		st:            o.Store,
		ledger:        o.Ledger,
		exec:          o.Runner,
		engine:        o.Engine,
		prober:        prober,
		log:           o.Log,
		logged:        logOnce{problems: map[string]string{}},
		copiesChanged: make(chan struct{}, 1),
	}
}

// Hooks returns the hooks that the ledger calls, in this order, in the transaction that ends a run.
func Hooks(cfg *config.Config) []runs.EndHook {
	return []runs.EndHook{
		followUp(cfg),
		noteRehearsal(cfg),
		relateFailure(cfg),
		reportReading(cfg),
		noteRemoteFiles,
		planRecheck,
		reportStoppedSequence(cfg),
		reportDropped(cfg),
		mentionPeople(cfg),
		countFailures(cfg),
		report.RecordInstalled,
		judgeUrgency(cfg),
		appowners.NotifyOwners(cfg),
	}
}

// Ended is called after a run has ended. It starts the runs that follow a backup, such as its copy, and removes the run's files from
// the nodes. If the run's outcome is unknown, the files stay, so that people can inspect them.
// After a change, Ended also updates the cluster's alerts.
func (hk *Housekeeper) Ended(ctx context.Context, r runs.Run) {
	hk.kickFollowers(r)
	// A successful copy of a backup lets the next missing copy start.
	if r.Request.Operation == backup.Fetch.Name && r.State == runs.Succeeded {
		hk.wakeCopyCatchUp()
	}
	if r.State != runs.Lost {
		hk.clean(ctx, r, unreachable{})
	}

	isChange := r.Effect != model.Read && !r.Request.Dry
	if c, isConfigured := hk.cfg.Cluster(r.Request.Cluster); isConfigured && isChange {
		hk.logUnlessDone(ctx, "updating the alerts of @"+c.Name, hk.refreshAlerts(ctx, c))
	}
}

const (
	housekeepingEvery = time.Hour
	cleanupEvery      = 10 * time.Minute
)

// Run does all background maintenance until ctx ends: health checks, alerts, retention, copies of backups, snapshots of the store,
// cleanups on nodes, and reminders. Each job runs at once and then at intervals. Only the health check waits for its first interval.
func (hk *Housekeeper) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	wg.Go(func() { every(ctx, housekeepingEvery, hk.doHourlyWork) })
	wg.Go(func() { hk.checkClusters(ctx) })
	wg.Go(func() { hk.keepCopies(ctx) }) // Copies have their own goroutine, because a disk may be slow or may hang.
	wg.Go(func() { hk.catchUpCopies(ctx) })
	wg.Go(func() { hk.refreshAfterMutes(ctx) })

	refusedTokens := hk.st.Watch(ctx, problemstore.RefusedTokens.Name)
	wg.Go(func() {
		for range refusedTokens {
			hk.logUnlessDone(ctx, "following the problems of alsbot itself", hk.updateOwnAlerts(ctx))
		}
	})

	if len(hk.cfg.Store.Snapshots.To) > 0 {
		wg.Go(func() {
			every(ctx, housekeepingEvery, func(ctx context.Context, _ time.Duration) {
				hk.logUnlessDone(ctx, "taking a snapshot of the store", hk.takeSnapshots(ctx))
			})
		})
	}

	wg.Go(func() {
		every(ctx, cleanupEvery, func(ctx context.Context, _ time.Duration) {
			hk.logUnlessDone(ctx, "cleaning up after runs on nodes", hk.cleanup(ctx))
			hk.logUnlessDone(ctx, "looking for automatic undos that take long", hk.reportSlowRepairs(ctx))
			const force = false
			hk.logUnlessDone(ctx, "counting refusals in the audit log", hk.ledger.FlushRefusals(ctx, force))
		})
	})

	wg.Go(func() {
		hk.whilePending(ctx, rechecks.Name, recheckEvery, "looking again at what runs have restarted", hk.recheckRoles)
	})
	wg.Go(func() {
		hk.whilePending(ctx, runs.ApprovalsBucket, remindEvery, "reminding approvers", hk.remindApprovers)
	})

	wg.Wait()
	return nil
}

// keepCopies checks and prunes the copies of archives each hour, and then wakes the search for missing copies, until ctx ends.
func (hk *Housekeeper) keepCopies(ctx context.Context) {
	keeper := &copyKeeper{cfg: hk.cfg, st: hk.st, log: hk.log, logged: &hk.logged}
	every(ctx, housekeepingEvery, func(ctx context.Context, _ time.Duration) {
		hk.logUnlessDone(ctx, "looking after the copies of archives on this host", keeper.pruneCopies(ctx, time.Now()))
		hk.wakeCopyCatchUp()
	})
}

// every calls fn at once and then at each interval, until ctx ends. fn gets the time since its last call, which is 0 at first.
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

// doHourlyWork removes what is old and warns of what is overdue. passed is the time since the last call, or 0 at alsbot's start.
func (hk *Housekeeper) doHourlyWork(ctx context.Context, passed time.Duration) {
	if passed == 0 {
		hk.logUnlessDone(ctx, "indexing the records of backups", hk.indexBackups(ctx))
	} else { // The call at the start skips this, so that an overdue snapshot of the store is taken before it can raise an alert.
		hk.logUnlessDone(ctx, "following the problems of alsbot itself", hk.updateOwnAlerts(ctx))
	}

	hk.logUnlessDone(ctx, "removing old records", hk.pruneRecords(ctx, passed))
	hk.logUnlessDone(ctx, "looking at backups and nodes", hk.updateAllAlerts(ctx))
	hk.logUnlessDone(ctx, "removing old packages from hosts", hk.removeExpiredPackages(ctx, time.Now()))
	hk.logUnlessDone(ctx, "looking for maintenance mode that was left on", hk.watchMaintenance(ctx))
}

// pruneRecords applies retention to the store. passed is the time since the last call.
func (hk *Housekeeper) pruneRecords(ctx context.Context, passed time.Duration) error {
	now, err := hk.retentionTime(ctx, time.Now(), passed)
	if err != nil {
		return err
	}
	return hk.prune(ctx, now)
}

// logUnlessDone logs an error with the description of the work that failed. After ctx ended, errors are expected, and aren't logged.
func (hk *Housekeeper) logUnlessDone(ctx context.Context, doing string, err error) {
	if err != nil && ctx.Err() == nil {
		hk.log.Error(doing, "error", err)
	}
}
