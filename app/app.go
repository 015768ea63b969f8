// Package app builds the parts of alsbot in one straight function, runs them
// as one group and stops them in reverse.
//
// Without Slack, the outbox is still written. The type noSlack then replaces the bot, and moves the outbox's rows to the log.
package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/app/metrics"
	"alsbot/bot"
	"alsbot/bot/slackapi"
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/notify"
	"alsbot/internal/present/mask"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/shell"
	"alsbot/jobs"
	"alsbot/jobs/housekeeping"
	"alsbot/store"
)

// App is a whole bot: New builds it, Run runs it.
type App struct {
	cfg         *config.Config
	log         *slog.Logger
	store       store.Store
	exec        *executor.Executor
	ledger      *runs.Ledger
	engine      *jobs.Engine
	housekeeper *housekeeping.Housekeeper
	bot         *bot.Bot
	chat        chat // chat is bot, unless the config has no Slack.
	notifier    *notify.Notifier
	admin       *admin
	head        auditlog.HeadFile
	recent      *recentLog
	replica     *replica // replica is nil with the engine bolt.
	offline     bool     // An offline App opens no socket: see InProcess.
}

// Start contains what a start of alsbot needs besides the config.
type Start struct {
	// Reload makes alsbot start again with a changed config. It returns the errors
	// that prevent the reload.
	Reload func() error

	// Changed reports whether the config has changed since this start.
	Changed func() bool

	// InProcess is nil, except in tests.
	InProcess *InProcess

	replica *replica // StandBy sets replica for the engine etcd.
}

// New builds the parts of alsbot and opens the store. It doesn't listen yet. Its errors
// are written for people. Callers can match store.ErrHeld, store.ErrDamaged and *config.Error.
func New(cfg *config.Config, log *slog.Logger, start Start) (_ *App, err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, start.replica.close())
		}
	}()

	// Warnings and errors also go to recent, from which `alsbot doctor` reads them.
	recent := &recentLog{}
	recentHandler := slog.NewTextHandler(recent, &slog.HandlerOptions{Level: slog.LevelWarn})
	log = slog.New(slog.NewMultiHandler(log.Handler(), recentHandler))

	metricSet := metrics.New()
	st, lost, err := start.openStore(cfg, metricSet, log)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, st.Close())
		}
	}()

	if err := noteRestored(cfg, st, lost, log); err != nil {
		return nil, err
	}
	if err := applyRenames(context.Background(), cfg, st, log); err != nil {
		return nil, err
	}

	client, err := slackapi.Dial(cfg.Slack, log, cfg.Secrets()...)
	if err != nil {
		return nil, err
	}

	exec := executor.New(log)
	var nodes executor.Runner = exec
	if inProcess := start.InProcess; inProcess != nil {
		nodes = inProcess.Nodes
		client.Measure(func(http.RoundTripper) http.RoundTripper { return inProcess.Slack })
	}

	client.Measure(metricSet.TimeSlack)
	if exec.Owner, err = runs.Installation(context.Background(), st); err != nil {
		return nil, err
	}

	a := &App{
		cfg:     cfg,
		log:     log,
		store:   st,
		exec:    exec,
		head:    headOf(cfg),
		recent:  recent,
		replica: start.replica,
		offline: start.InProcess != nil,
		ledger:  runs.NewLedger(st, append(housekeeping.Hooks(cfg), notify.Ended(cfg))...),
	}
	a.engine, err = jobs.New(jobs.Options{
		Config: cfg, Store: st, Ledger: a.ledger, Runner: nodes, Directory: client, Log: log, Version: Version(),
		Ended: func(ctx context.Context, r runs.Run) {
			metricSet.Ended(r)
			a.housekeeper.Ended(ctx, r)
		},
	})
	if err != nil {
		return nil, err
	}

	a.housekeeper = housekeeping.New(housekeeping.Options{Config: cfg, Store: st, Ledger: a.ledger, Runner: nodes, Engine: a.engine,
		Log: log})
	a.bot = bot.New(cfg, client, botService{a.engine, a.ledger}, st, log)
	a.chat = a.bot
	if !cfg.HasSlack() {
		a.chat = &noSlack{store: st, ledger: a.ledger, log: log, clean: client.Cleaner.Line, logged: map[uint64]bool{}}
	}

	a.notifier = notify.New(notify.Options{
		Config: cfg, Store: st, Log: log, Clean: client.Cleaner.Line, Away: a.chat.Away,
		CleanLines: func(text string) string { return mask.NewCleaner(cfg.Secrets()...).Text(text) },
	})
	metricSet.Watch(cfg, st, a.chat.Ready, exec.Connections)

	a.admin = newAdmin(a, metricSet)
	a.admin.reload = start.Reload
	if start.Reload == nil {
		a.admin.reload = func() error { return errors.New("this alsbot can't reload its config: restart it") }
	}

	return a, nil
}

// openStore opens alsbot's database, with callbacks that log migrations and slow commits. lost is true if the database's file was
// missing although the files that belong beside it are still there. alsbot then starts with an empty database.
func (start *Start) openStore(cfg *config.Config, m *metrics.Set, log *slog.Logger) (st store.Store, lost bool, err error) {
	onLost := func(output string) {
		lost = true
		log.Warn("the store's file is missing, so alsbot starts with an empty one and keeps the output of earlier runs", "output", output)
	}
	onMigrated := func(from, to int) {
		log.Info("the store was brought to the schema of this version", "from", from, "to", to)
	}
	onSlow := func(commit time.Duration) {
		advice := "the disk of the store is slow, which delays every answer: check what else uses it, or put store.path on a local disk"
		if cfg.Store.Engine == "etcd" {
			advice = "etcd is slow, which delays every answer: check its members' disks, and the network between them"
		}
		log.Warn(advice, "commit", commit.Round(time.Millisecond), "path", cfg.Store.Path)
	}

	opts := []store.Option{store.Committed(m.Committed), store.Lost(onLost), store.Migrated(onMigrated), store.Slow(onSlow)}
	if start.InProcess != nil {
		opts = append(opts, store.Ballast(0)) // A test keeps its store in memory, so it reserves no space for a full disk.
	}

	st, err = start.replica.open(cfg, opts...)
	return st, lost, err
}

// botService gives the Slack bot the engine, which decides on requests, and the ledger, which contains the records of runs.
type botService struct {
	*jobs.Engine
	*runs.Ledger
}

// Schema returns the number of this version's store schema.
func Schema() int { return len(runs.Migrations()) }

// checkStoreDir returns an error with advice if the store's directory is missing.
func checkStoreDir(cfg *config.Config) error {
	dir := filepath.Dir(cfg.Store.Path)
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("store.path: there is no directory %s: create it, and make the bot's user its owner", dir)
	}
	return nil
}

// OpenStore opens the store that the config names. It fails while a bot has the store open. It migrates a store of an earlier
// schema, so commands that only read use OpenCopy or OpenToRead.
func OpenStore(cfg *config.Config, opts ...store.Option) (store.Store, error) {
	opts = append(opts, store.Ordered(runs.Ordered...), store.Migrations(runs.Migrations()...))
	if cfg.Store.Engine == "etcd" {
		return openIdle(cfg, opts)
	}

	if err := checkStoreDir(cfg); err != nil {
		return nil, err
	}

	st, err := store.OpenBolt(cfg.Store.Path, opts...)
	return st, withOwnershipAdvice(err, cfg.Store.Path, os.Getuid())
}

// withOwnershipAdvice adds advice to a permission error of the store at path, and returns other errors unchanged. uid is the user
// of this process. The usual cause is that someone used the store as root, so its files belong to root.
func withOwnershipAdvice(err error, path string, uid int) error {
	if !errors.Is(err, os.ErrPermission) {
		return err
	}
	currentUser := userName(uid)
	return fmt.Errorf("%w. This ran as %s. If that is the bot's user, run `chown -R %s: %s*` as root. If not, run this as the bot's user",
		err, currentUser, strings.TrimPrefix(currentUser, "uid "), shell.Quote(path))
}

// Run runs all parts of alsbot, such as the Slack bot and the scheduler, until ctx ends or a part fails. Then it closes the App.
// Commands on nodes continue after Run returns, and the next start attaches to them.
func (a *App) Run(ctx context.Context) error {
	if err := a.logStart(ctx); err != nil {
		return errors.Join(err, a.Close())
	}

	a.noteStart(ctx)

	g, gctx := errgroup.WithContext(ctx)
	startPart := func(name string, run func(context.Context) error) {
		g.Go(func() error {
			if err := run(gctx); err != nil && gctx.Err() == nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			return nil
		})
	}

	// Only tests run offline, which means without any socket.
	if a.offline {
		startPart("slack", a.chat.RunWithoutListening)
	} else {
		startPart("admin", a.admin.run)
		startPart("slack", a.chat.Run)
	}

	startPart("jobs", a.engine.Run)
	startPart("upkeep", a.housekeeper.Run)
	startPart("notify", a.notifier.Run)
	startPart("store", a.replica.watchLock)
	// The head file names the audit log's last entry, so that the next start notices if an older store was put in place.
	startPart("head", func(ctx context.Context) error { return a.head.Follow(ctx, a.store, a.logHeadFileState) })

	err := a.waitForParts(ctx, gctx, g.Wait)

	a.noteStop(context.Cause(ctx), err)
	if err := a.head.Keep(context.Background(), a.store); err != nil {
		a.logHeadFileState(err)
	}

	return errors.Join(err, a.Close())
}

// stopLimit is how long the parts may take to stop. systemd waits a little longer.
const stopLimit = 8 * time.Second

// waitForParts calls wait, which waits for alsbot's goroutines, such as the Slack bot, and returns the error that ended them.
// partsCtx ends when these parts must stop, and ctx is its parent. After stopLimit, waitForParts abandons a part that hangs, for
// example on a disk that doesn't answer. That is safe, because every part survives a crash.
func (a *App) waitForParts(ctx, partsCtx context.Context, wait func() error) error {
	stopped := make(chan error, 1)
	go func() { stopped <- wait() }()

	<-partsCtx.Done()
	select {
	case err := <-stopped:
		return err
	case <-time.After(stopLimit):
	}

	a.log.Error("alsbot stops although a part of it is still at work: a disk may not answer")
	// A stop that was requested is no failure. Otherwise a part has failed, and its error is the cause of partsCtx.
	if ctx.Err() != nil {
		return nil
	}
	return context.Cause(partsCtx)
}

// logStart logs the start, with the number of unfinished runs that alsbot resumes, by their state.
func (a *App) logStart(ctx context.Context) error {
	var openRuns map[runs.State]int
	err := a.store.View(ctx, func(tx store.Tx) (err error) {
		openRuns, err = runs.Open(tx)
		return err
	})
	if err != nil {
		if ctx.Err() != nil {
			return nil // alsbot is already stopping.
		}
		return fmt.Errorf("counting the runs that are under way: %w", err)
	}

	mode := a.cfg.Slack.Mode
	if !a.cfg.HasSlack() {
		mode = "none"
	}

	attrs := []any{"version", Version(), "clusters", len(a.cfg.Clusters), "schedules", len(a.cfg.Schedules), "slack", mode}
	for _, s := range []runs.State{runs.Running, runs.Queued, runs.Awaiting, runs.Planned} {
		attrs = append(attrs, string(s), openRuns[s])
	}

	a.log.Info("alsbot is starting", attrs...)
	return nil
}

// Close closes the connections to nodes and the store. Run calls it.
func (a *App) Close() error {
	return errors.Join(a.exec.Close(), a.store.Close(), a.replica.close())
}
