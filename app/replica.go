package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
	"alsbot/store/etcd"
)

// replica is this process's membership in the group that shares a store in etcd. Its methods also work on nil, which stands for the
// single process of the engine bolt.
type replica struct {
	session *etcd.Session
	lock    io.Closer // lock keeps other processes on this host away from the files and the socket.
}

// EtcdConfig returns how to reach the store of engine etcd.
func EtcdConfig(cfg *config.Config) etcd.Config {
	e := cfg.Store.Etcd
	return etcd.Config{
		Endpoints: e.Endpoints, Prefix: e.Prefix, CertFile: e.CertFile, KeyFile: e.KeyFile, CAFile: e.CAFile,
		User: e.User, Password: e.Password.Reveal(), Lease: e.Lease,
	}
}

// Replicas returns the replicas that are there, the one that serves first.
func Replicas(ctx context.Context, cfg *config.Config) ([]etcd.Replica, error) {
	if cfg.Store.Engine != "etcd" {
		return nil, errors.New("store.engine is " + cfg.Store.Engine + ": there is one alsbot and no replicas")
	}
	return etcd.Replicas(ctx, EtcdConfig(cfg))
}

func join(ctx context.Context, cfg *config.Config) (*etcd.Session, error) {
	self := etcd.Replica{Version: Version(), Schema: Schema(), HTTP: advertisedAddress(ctx, cfg)}
	for _, c := range cfg.Clusters {
		self.Clusters = append(self.Clusters, c.Core)
	}
	s, err := etcd.Join(ctx, EtcdConfig(cfg), self)
	if errors.Is(err, etcd.ErrForeign) {
		return nil, &config.Error{Problems: []config.Mistake{{Path: "store.etcd.prefix", Text: cfg.Store.Etcd.Prefix + ": " + err.Error()}}}
	}
	return s, err
}

// errServes is why a replica's standing by ends.
var errServes = errors.New("this replica serves now")

// StandBy waits until this process is the serving replica. With the engine bolt it returns at once. While it waits, it answers
// requests with the name of the serving replica. If ctx ends first, for example by a reload, StandBy returns the cause.
func (how *Start) StandBy(ctx context.Context, cfg *config.Config, log *slog.Logger) error {
	if cfg.Store.Engine != "etcd" {
		return nil
	}
	if err := checkStoreDir(cfg); err != nil {
		return err
	}

	lock, err := store.Lock(cfg.Store.Path)
	if err != nil {
		return withOwnershipAdvice(err, cfg.Store.Path, os.Getuid())
	}

	r := &replica{lock: lock}
	s := &standby{log: log, reload: how.Reload}
	s.now("this replica is starting")
	waiting, done := context.WithCancelCause(ctx)
	defer done(nil)

	answered := make(chan error, 1)
	go func() {
		answered <- listen(waiting, cfg.Admin, s.health(), s.local(), func(ctx context.Context) error {
			g, ctx := errgroup.WithContext(ctx)
			g.Go(func() error { return s.forwardSlackRequests(ctx, cfg) })
			g.Go(func() error { return notifySystemd(ctx, log, func(context.Context) {}) })
			return g.Wait()
		})
		done(nil) // Without a socket, waiting is pointless.
	}()

	err = s.wait(waiting, cfg, r)
	done(errServes)
	if failed := <-answered; failed != nil {
		err = failed
	}
	if err == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		return errors.Join(err, r.close())
	}

	// The replica may have been on standby for months, and must not serve with outdated rights. A config with a mistake changes
	// nothing, as at any reload.
	if how.Changed != nil && how.Changed() && how.Reload() == nil {
		return r.close()
	}

	how.replica = r
	return nil
}

// standby answers while another replica serves.
type standby struct {
	log     *slog.Logger
	reload  func() error
	state   atomic.Pointer[string]
	serving atomic.Pointer[etcd.Replica] // serving is nil if the serving replica is unknown.
}

// now sets the replica's state, and logs it if it has changed.
func (s *standby) now(state string) {
	if old := s.state.Swap(&state); old == nil || *old != state {
		s.log.Info(state)
	}
}

// wait returns when r's session has the lock. It retries while etcd is unreachable, because all of etcd may be starting up.
func (s *standby) wait(ctx context.Context, cfg *config.Config, r *replica) (err error) {
	trouble := func(err error) { s.now("this replica can't join the others: " + err.Error()) }
	for {
		var foreign *config.Error
		r.session, err = join(ctx, cfg)
		if err == nil || errors.As(err, &foreign) {
			break
		}

		trouble(err)
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(time.Second):
		}
	}
	if err != nil {
		return err
	}

	return r.session.Serve(ctx, func(holder etcd.Replica, err error) {
		if err != nil {
			trouble(err)
			return
		}
		s.serving.Store(&holder)
		s.now(standsBy(holder))
	})
}

func standsBy(holder etcd.Replica) string {
	return fmt.Sprintf("this replica stands by; %s serves (process %d)", holder.Host, holder.PID)
}

// health answers that the process is alive and not ready. With ?standby=ok, a replica on standby counts as ready. That is for
// deployments that wait for a new version, not for load balancers.
func (s *standby) health() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { respondText(w, http.StatusOK, "ok\n") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		code := http.StatusServiceUnavailable
		if r.URL.Query().Get("standby") == "ok" {
			code = http.StatusOK
		}
		respondText(w, code, *s.state.Load()+"\n")
	})
	return mux
}

// local answers the command line.
func (s *standby) local() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /reload", reloadHandler(s.reload))
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		respondText(w, http.StatusServiceUnavailable, *s.state.Load()+". To see all replicas, run `alsbot replicas`\n")
	})
	return mux
}

// open opens the store for the bot.
func (r *replica) open(cfg *config.Config, opts ...store.Option) (store.Store, error) {
	if r == nil {
		return OpenStore(cfg, opts...)
	}
	opts = append(opts, store.Ordered(runs.Ordered...), store.Migrations(runs.Migrations()...))
	return openEtcd(r.session, cfg, cfg.Store.Path+".mirror", opts)
}

func openEtcd(s *etcd.Session, cfg *config.Config, path string, opts []store.Option) (_ store.Store, err error) {
	var output store.Output
	if url := cfg.Store.Output.URL; url != "" {
		if output, err = copies.OpenOutput(cfg.S3, url); err != nil {
			return nil, errors.Join(fmt.Errorf("store.output.url: %w", err), s.Close())
		}
	}
	return s.Open(path, output, append(opts, store.CopyBeside(cfg.Store.Path))...)
}

// follow returns an error once another replica may serve.
func (r *replica) follow(ctx context.Context) error {
	if r == nil {
		return nil
	}
	select {
	case <-ctx.Done():
		return nil
	case <-r.session.Lost():
		return fmt.Errorf("%w. alsbot ends, so that it can start again and stand by; runs continue", r.session.Why())
	}
}

// close gives back what the replica holds.
func (r *replica) close() (err error) {
	if r == nil {
		return nil
	}
	if r.session != nil {
		err = r.session.Close()
	}
	return errors.Join(err, r.lock.Close())
}

// idleStore is a copy of the records that the command line uses while no bot serves.
type idleStore struct {
	store.Store
	dir string
}

func (s *idleStore) Close() error { return errors.Join(s.Store.Close(), os.RemoveAll(s.dir)) }

// takeIdle returns a session that holds the lock, if no replica serves.
func takeIdle(cfg *config.Config) (*etcd.Session, error) {
	ctx, stop := context.WithCancelCause(context.Background())
	defer stop(nil)

	s, err := join(ctx, cfg)
	if err != nil {
		return nil, err
	}

	err = s.Serve(ctx, func(holder etcd.Replica, err error) {
		if err == nil {
			err = fmt.Errorf("%w: %s serves (process %d): run this there, or stop all replicas first", store.ErrHeld, holder.Host, holder.PID)
		}
		stop(err)
	})
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}

	return s, nil
}

// openIdle opens the store in etcd if no replica serves.
func openIdle(cfg *config.Config, opts []store.Option) (store.Store, error) {
	s, err := takeIdle(cfg)
	if err != nil {
		return nil, err
	}

	dir, err := os.MkdirTemp("", "alsbot-store-")
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}

	st, err := openEtcd(s, cfg, filepath.Join(dir, "mirror"), opts)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return &idleStore{st, dir}, nil
}
