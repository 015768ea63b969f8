// Package jobs decides when and whether work is done: it takes requests,
// checks rights, plans, asks for approval, drives runs to their end and keeps
// the schedules. It knows no Slack. All that it knows of a run is on the
// ledger of package runs, so it can stop between any two lines.
package jobs

import (
	"context"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/als"
	"alsbot/config"
	"alsbot/executor"
	"alsbot/runs"
	"alsbot/store"
)

// Engine takes requests and carries runs to their end. New makes it and Run
// starts it. Its parts carry the exported methods that they answer for.
type Engine struct {
	log    *slog.Logger
	ledger *runs.Ledger
	ended  func(context.Context, runs.Run)

	*approver
	*outputs
	courier
	*turns
	*monitoring

	policy    policy
	rights    *rights
	planner   *planner
	worker    *worker
	reporter  *reporter
	builtins  *builtins
	scheduler *scheduler
	drivers   *drivers
	reads     *readPlaces
}

// parts are what all parts of the engine work with.
type parts struct {
	cfg    *config.Config
	st     store.Store
	ledger *runs.Ledger
	log    *slog.Logger
	all    als.Catalogue // all commands of this config
	kick   func(run string)
}

// Options are the parts and the callbacks of an Engine.
type Options struct {
	Config    *config.Config
	Store     store.Store
	Ledger    *runs.Ledger // nil is one on Store, without hooks
	Executor  *executor.Executor
	Runner    executor.Runner // if set, it takes the place of Executor
	Directory Directory
	Log       *slog.Logger
	Version   string // of this alsbot
	// Ended, if set, is called with each run that has become final, by the
	// run's driver and after the end is on the ledger.
	Ended func(context.Context, runs.Run)
}

// New returns an engine that has not started anything.
func New(o Options) (*Engine, error) {
	if o.Ledger == nil {
		o.Ledger = runs.NewLedger(o.Store)
	}
	if o.Runner == nil {
		o.Runner = o.Executor
	}
	all, bad := Commands(o.Config)
	if len(bad) > 0 {
		return nil, &config.Error{Problems: bad}
	}
	e := &Engine{
		log: o.Log, ledger: o.Ledger, ended: o.Ended,
		policy: policy{o.Config, all}, rights: &rights{cfg: o.Config, dir: o.Directory, log: o.Log},
		drivers: newDrivers(),
	}
	e.reads = newReadPlaces(e.Kick)
	if e.ended == nil {
		e.ended = func(context.Context, runs.Run) {}
	}
	prober := NewProberOn(o.Config, o.Runner)
	prober.contacts = &contacts{cfg: o.Config, st: o.Store, log: o.Log}
	shared := parts{cfg: o.Config, st: o.Store, ledger: o.Ledger, log: o.Log, all: all, kick: e.Kick}
	e.planner = &planner{parts: shared, prober: prober, rights: e.rights, version: o.Version}
	recheck := &rechecker{parts: shared, policy: e.policy, rights: e.rights, planner: e.planner}
	e.outputs = &outputs{st: o.Store, ledger: o.Ledger}
	e.courier = courier{shared, o.Runner, prober}
	e.monitoring = &monitoring{cfg: o.Config, st: o.Store}
	e.worker = &worker{parts: shared, exec: o.Runner, prober: prober, outputs: e.outputs, recheck: recheck, courier: e.courier,
		moved: make(chan string, 256)}
	e.scheduler = &scheduler{parts: shared, caughtUp: make(chan struct{})}
	e.turns = &turns{parts: shared, policy: e.policy, recheck: recheck, signal: e.worker.signal, caughtUp: e.scheduler.caughtUp}
	e.approver = &approver{parts: shared, policy: e.policy, rights: e.rights}
	e.reporter = &reporter{shared, e.rights, e.planner}
	e.builtins = &builtins{parts: shared, rights: e.rights, turns: e.turns, outputs: e.outputs}
	return e, nil
}

// Run resumes the runs that are under way and keeps the schedules until ctx
// ends. Then it refuses new requests in words, leaves commands on the nodes
// alone, and returns within 5 seconds.
func (e *Engine) Run(ctx context.Context) error {
	g, gctx := errgroup.WithContext(ctx)
	g.Go(func() error { // before any driver, so that the group is never empty
		<-gctx.Done()
		e.drivers.close()
		return nil
	})
	e.drivers.open(func(d *driver) { g.Go(func() error { e.drive(gctx, d); return nil }) })
	defer e.drivers.close()
	g.Go(func() error {
		if err := e.resume(gctx); err != nil {
			return err
		}
		return e.scheduler.run(gctx)
	})
	err := g.Wait()
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// Commands returns everything that can be asked for.
func (e *Engine) Commands() als.Catalogue { return e.builtins.all }

// resume starts a driver for every run that is not final.
func (e *Engine) resume(ctx context.Context) error {
	if err := Meet(ctx, e.planner.st, e.policy.cfg.Clusters, time.Now()); err != nil { // before anyone asks about them
		return err
	}
	var ids []string
	if err := e.planner.st.View(ctx, func(tx store.Tx) (err error) {
		ids, err = runs.Active(tx)
		return err
	}); err != nil {
		return err
	}
	for _, id := range ids {
		e.Kick(id)
	}
	return nil
}

// Kick has a run looked at: by its driver, or by a new one. Before Run has
// started it does nothing: the start resumes every run.
func (e *Engine) Kick(id string) { e.drivers.kick(id) }

// Progress returns a channel that receives the IDs of runs whose output or
// steps have moved. Slow readers miss some.
func (e *Engine) Progress() <-chan string { return e.worker.moved }

// longest is how long a driver sleeps at most before it looks at the clock again: the clock may have been set.
const longest = time.Minute
