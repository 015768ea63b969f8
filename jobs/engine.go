// Package jobs is the engine: it decides when and whether work is done, and carries each run to its end. It knows nothing about
// Slack. Everything that it knows of a run is on the ledger of package runs, so it can stop at any moment and continue later.
//
// Engine.Ask takes a command, and Engine.advance moves its run through the packages below this one: access and policy check the
// request, planner makes the plan, votes records decisions, queue and starter wait until the gate lets the run start, and worker
// runs the steps. Package schedule starts the runs of cron lines, and package housekeeping does what needs no request.
package jobs

import (
	"context"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/aptpins"
	"alsbot/jobs/builtin"
	"alsbot/jobs/changelogs"
	"alsbot/jobs/clusteridentity"
	"alsbot/jobs/dailyrun"
	"alsbot/jobs/driver"
	"alsbot/jobs/forms"
	"alsbot/jobs/groupread"
	"alsbot/jobs/output"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/queue"
	"alsbot/jobs/reach"
	"alsbot/jobs/reader"
	"alsbot/jobs/schedule"
	"alsbot/jobs/sequence"
	"alsbot/jobs/starter"
	"alsbot/jobs/surveyor"
	"alsbot/jobs/votes"
	"alsbot/jobs/worker"
	"alsbot/store"
)

// Engine takes requests and carries runs to their end. New makes it and Run starts it.
type Engine struct {
	cfg      *config.Config
	st       store.Store
	ledger   *runs.Ledger
	log      *slog.Logger
	commands model.Catalogue // commands commands of this config
	ended    func(context.Context, runs.Run)
	progress chan string // see Progress

	rules     policy.Rules
	rights    *access.Rights
	prober    *reach.Prober
	library   *changelogs.Library
	queues    *queue.Manager
	planner   *planner.Planner
	recheck   *starter.Rechecker
	starter   *starter.Starter
	approver  *votes.Service
	outputs   *output.Reader
	courier   worker.Courier
	worker    *worker.Worker
	pins      *aptpins.Keeper
	scheduler *schedule.Scheduler
	reporter  *dailyrun.Reporter
	poller    *groupread.Poller
	builtins  *builtin.Handler
	sequences *sequence.Conductor
	forms     *forms.Builder
	drivers   *driver.Pool
	reads     *readLimiter
}

// Options are the parts and the callbacks of an Engine.
type Options struct {
	Config    *config.Config
	Store     store.Store
	Ledger    *runs.Ledger // if nil, New makes a ledger on Store, without hooks
	Runner    executor.Runner
	Directory access.Directory
	Log       *slog.Logger
	Version   string // the version of this alsbot
	// Ended, if set, is called with each run that became final. The run's driver calls it, after the end is on the ledger.
	Ended func(context.Context, runs.Run)
}

// progressBuffer is how many IDs the channel of Progress holds before it drops further ones.
const progressBuffer = 256

// New returns an engine that has not started anything.
func New(opts Options) (*Engine, error) {
	if opts.Ledger == nil {
		opts.Ledger = runs.NewLedger(opts.Store)
	}
	if opts.Ended == nil {
		opts.Ended = func(context.Context, runs.Run) {}
	}

	commands, mistakes := Commands(opts.Config)
	if len(mistakes) > 0 {
		return nil, &config.Error{Problems: mistakes}
	}

	e := &Engine{
		cfg: opts.Config, st: opts.Store, ledger: opts.Ledger, log: opts.Log, commands: commands, ended: opts.Ended,
		progress: make(chan string, progressBuffer), drivers: driver.NewPool(),
	}
	e.reads = newReadLimiter(e.Kick)
	e.assemble(opts)
	return e, nil
}

// assemble makes the parts of the engine, each after those that it uses.
func (e *Engine) assemble(opts Options) {
	contacts := &reach.ContactLog{Config: e.cfg, Store: e.st, Log: e.log}
	caughtUp := make(chan struct{})
	e.rules = policy.Rules{Config: e.cfg, Commands: e.commands}
	e.rights = &access.Rights{Config: e.cfg, Directory: opts.Directory, Log: e.log}
	e.prober = reach.NewRecordingProber(opts.Runner, contacts)

	// A download that fails in the background says nothing about a cluster's health, so its prober records no contact.
	e.library = changelogs.New(e.st, reach.NewProber(e.cfg, opts.Runner), e.log)
	e.queues = &queue.Manager{
		Config: e.cfg, Store: e.st, Ledger: e.ledger, Log: e.log, Commands: e.commands, Rules: e.rules, Kick: e.Kick,
	}
	e.planner = &planner.Planner{
		Config: e.cfg, Store: e.st, Ledger: e.ledger, Commands: e.commands, Rules: e.rules, Rights: e.rights,
		Queues: e.queues, Prober: e.prober, Version: opts.Version, Changelogs: e.library,
	}
	e.pins = aptpins.New(e.planner, reach.NewProber(e.cfg, opts.Runner), e.log)
	e.planner.Checked = e.pins.AfterReading
	e.recheck = &starter.Rechecker{
		Ledger: e.ledger, Log: e.log, Commands: e.commands, Rules: e.rules, Rights: e.rights, Queues: e.queues,
		Planner: e.planner,
	}
	e.starter = &starter.Starter{
		Config: e.cfg, Ledger: e.ledger, Rules: e.rules, Queues: e.queues, Recheck: e.recheck,
		Signal: e.signal, CaughtUp: caughtUp,
	}
	e.approver = &votes.Service{
		Config: e.cfg, Ledger: e.ledger, Log: e.log, Rules: e.rules, Rights: e.rights, Queues: e.queues,
		Kick: e.Kick,
	}
	e.outputs = &output.Reader{Store: e.st, Ledger: e.ledger}
	e.courier = worker.Courier{Config: e.cfg, Ledger: e.ledger, Log: e.log, Runner: opts.Runner, Prober: e.prober}
	surveys := surveyor.Surveyor{Config: e.cfg, Store: e.st, Prober: e.prober}
	e.worker = &worker.Worker{
		Config: e.cfg, Store: e.st, Ledger: e.ledger, Log: e.log, Commands: e.commands, Rules: e.rules, Runner: opts.Runner,
		Prober: e.prober, Contacts: contacts, Outputs: e.outputs, Recheck: e.recheck,
		Courier: e.courier, Signal: e.signal, Changelogs: e.library, Pins: e.pins, Surveyor: surveys,
	}
	e.scheduler = &schedule.Scheduler{
		Config: e.cfg, Store: e.st, Log: e.log, Commands: e.commands, Queues: e.queues, Kick: e.Kick,
		CaughtUp: caughtUp,
	}
	reads := &reader.Reader{Store: e.st, Commands: e.commands, Planner: e.planner, Prober: e.prober}
	e.poller = &groupread.Poller{
		Config: e.cfg, Store: e.st, Ledger: e.ledger, Log: e.log, Commands: e.commands, Rules: e.rules, Queues: e.queues,
		Planner: e.planner, Reader: reads, Signal: e.signal,
	}
	e.reporter = &dailyrun.Reporter{
		Config: e.cfg, Store: e.st, Ledger: e.ledger, Commands: e.commands, Rights: e.rights, Queues: e.queues,
		Reader: reads, Prober: e.prober, Surveyor: surveys,
	}
	e.builtins = &builtin.Handler{
		Config: e.cfg, Store: e.st, Ledger: e.ledger, Log: e.log, Commands: e.commands, Rights: e.rights,
		Queues: e.queues, Outputs: e.outputs, Kick: e.Kick, ReviewSuspects: e.pins.ReviewSuspects,
	}
	e.sequences = &sequence.Conductor{
		Config: e.cfg, Store: e.st, Ledger: e.ledger, Commands: e.commands, Rights: e.rights, Queues: e.queues, Kick: e.Kick,
		Cancel: e.builtins.CancelMember,
	}
	e.forms = &forms.Builder{
		Config: e.cfg, Store: e.st, Commands: e.commands, Rules: e.rules, Rights: e.rights, Queues: e.queues,
		Planner: e.planner,
	}
}

// Run resumes the open runs and keeps the schedules until ctx ends. Then it refuses new requests, leaves running commands on the
// nodes alone, and returns within 5 seconds.
func (e *Engine) Run(ctx context.Context) error {
	g, gctx := errgroup.WithContext(ctx)
	g.Go(func() error { // Start this before any driver, so that the group is never empty.
		<-gctx.Done()
		e.drivers.Close()
		return nil
	})

	e.drivers.Open(func(d *driver.Driver) {
		g.Go(func() error {
			e.drive(gctx, d)
			return nil
		})
	})
	defer e.drivers.Close()

	g.Go(func() error { return e.library.Run(gctx) })
	g.Go(func() error {
		e.pins.Run(gctx)
		return nil
	})
	g.Go(func() error {
		if err := e.resume(gctx); err != nil {
			return err
		}
		return e.scheduler.Run(gctx)
	})

	err := g.Wait()
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// Commands returns all commands of the engine's config.
func (e *Engine) Commands() model.Catalogue { return e.commands }

// resume continues the runs that hadn't ended when alsbot last stopped, by starting a goroutine for each.
func (e *Engine) resume(ctx context.Context) error {
	// Register the clusters before a run needs them.
	if err := clusteridentity.Register(ctx, e.st, e.cfg, time.Now()); err != nil {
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

// Kick wakes the driver of a run, or starts one. Before Run has started it does nothing, because Run resumes every open run.
func (e *Engine) Kick(id string) { e.drivers.Kick(id) }

// Progress returns a channel that receives the IDs of runs that have new output or a new step. A slow reader misses some.
func (e *Engine) Progress() <-chan string { return e.progress }

// signal sends the ID of a run to Progress, unless that channel is full.
func (e *Engine) signal(run string) {
	select {
	case e.progress <- run:
	default:
	}
}
