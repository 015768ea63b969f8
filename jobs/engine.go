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

// Engine takes requests and carries runs to their end. New makes it and Run starts it.
type Engine struct {
	cfg    *config.Config
	st     store.Store
	ledger *runs.Ledger
	log    *slog.Logger
	all    als.Catalogue // all commands of this config
	ended  func(context.Context, runs.Run)
	moved  chan string // see Progress

	rules     policy
	rights    *rights
	prober    *Prober
	queues    *queues
	planner   *planner
	recheck   *rechecker
	turns     *turns
	approver  *approver
	outputs   *outputs
	courier   courier
	worker    *worker
	scheduler *scheduler
	reporter  *reporter
	builtins  *builtins
	forms     *forms
	drivers   *drivers
	reads     *readPlaces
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
	if o.Ended == nil {
		o.Ended = func(context.Context, runs.Run) {}
	}
	all, bad := Commands(o.Config)
	if len(bad) > 0 {
		return nil, &config.Error{Problems: bad}
	}
	e := &Engine{
		cfg: o.Config, st: o.Store, ledger: o.Ledger, log: o.Log, all: all, ended: o.Ended,
		moved: make(chan string, 256), drivers: newDrivers(),
	}
	e.reads = newReadPlaces(e.Kick)
	e.assemble(o)
	return e, nil
}

// assemble makes the parts of the engine, each after those that it uses.
func (e *Engine) assemble(o Options) {
	contacts := &contacts{cfg: e.cfg, st: e.st, log: e.log}
	caughtUp := make(chan struct{})
	e.rules = policy{e.cfg, e.all}
	e.rights = &rights{cfg: e.cfg, dir: o.Directory, log: e.log}
	e.prober = newRecordingProber(o.Runner, contacts)
	e.queues = &queues{
		cfg: e.cfg, st: e.st, ledger: e.ledger, log: e.log, all: e.all, rules: e.rules, kick: e.Kick,
	}
	e.planner = &planner{
		cfg: e.cfg, st: e.st, ledger: e.ledger, all: e.all, rules: e.rules, rights: e.rights,
		queues: e.queues, prober: e.prober, version: o.Version,
	}
	e.recheck = &rechecker{
		ledger: e.ledger, log: e.log, all: e.all, rules: e.rules, rights: e.rights, queues: e.queues,
		planner: e.planner,
	}
	e.turns = &turns{
		cfg: e.cfg, ledger: e.ledger, rules: e.rules, queues: e.queues, recheck: e.recheck,
		signal: e.signal, caughtUp: caughtUp,
	}
	e.approver = &approver{
		cfg: e.cfg, ledger: e.ledger, log: e.log, rules: e.rules, rights: e.rights, queues: e.queues,
		kick: e.Kick,
	}
	e.outputs = &outputs{st: e.st, ledger: e.ledger}
	e.courier = courier{cfg: e.cfg, ledger: e.ledger, log: e.log, exec: o.Runner, prober: e.prober}
	e.worker = &worker{
		cfg: e.cfg, st: e.st, ledger: e.ledger, log: e.log, all: e.all, rules: e.rules, exec: o.Runner,
		prober: e.prober, contacts: contacts, outputs: e.outputs, recheck: e.recheck,
		courier: e.courier, signal: e.signal,
	}
	e.scheduler = &scheduler{
		cfg: e.cfg, st: e.st, log: e.log, all: e.all, queues: e.queues, kick: e.Kick,
		caughtUp: caughtUp,
	}
	e.reporter = &reporter{
		cfg: e.cfg, st: e.st, ledger: e.ledger, all: e.all, rights: e.rights, queues: e.queues,
		planner: e.planner, prober: e.prober,
	}
	e.builtins = &builtins{
		cfg: e.cfg, st: e.st, ledger: e.ledger, log: e.log, all: e.all, rights: e.rights,
		queues: e.queues, outputs: e.outputs, kick: e.Kick,
	}
	e.forms = &forms{
		cfg: e.cfg, st: e.st, all: e.all, rules: e.rules, rights: e.rights, queues: e.queues,
		planner: e.planner,
	}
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
func (e *Engine) Commands() als.Catalogue { return e.all }

// resume starts a driver for every run that is not final.
func (e *Engine) resume(ctx context.Context) error {
	if err := Meet(ctx, e.st, e.cfg.Clusters, time.Now()); err != nil { // before anyone asks about them
		return err
	}
	var ids []string
	if err := e.st.View(ctx, func(tx store.Tx) (err error) {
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
func (e *Engine) Progress() <-chan string { return e.moved }

// signal sends the ID of a run to Progress, unless that channel is full.
func (e *Engine) signal(run string) {
	select {
	case e.moved <- run:
	default:
	}
}

// longest is how long a driver sleeps at most before it looks at the clock again: the clock may have been set.
const longest = time.Minute
