package app

import (
	"cmp"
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
	lock    io.Closer // lock keeps other processes on this host from using the files and the socket.
}

// EtcdConfig returns the settings for a connection to the store in etcd.
func EtcdConfig(cfg *config.Config) etcd.Config {
	settings := cfg.Store.Etcd
	return etcd.Config{
		Endpoints: settings.Endpoints, Prefix: settings.Prefix, CertFile: settings.CertFile, KeyFile: settings.KeyFile,
		CAFile: settings.CAFile,
		User:   settings.User, Password: settings.Password.Reveal(), Lease: settings.Lease,
	}
}

// Replicas returns the running replicas. The serving replica comes first.
func Replicas(ctx context.Context, cfg *config.Config) ([]etcd.Replica, error) {
	if cfg.Store.Engine != "etcd" {
		return nil, errors.New("store.engine is " + cfg.Store.Engine + ": there is one alsbot and no replicas")
	}
	return etcd.Replicas(ctx, EtcdConfig(cfg))
}

// joinReplicas connects to etcd, and registers this process as a replica. The error is a *config.Error if the prefix belongs to
// another alsbot.
func joinReplicas(ctx context.Context, cfg *config.Config) (*etcd.Session, error) {
	self := etcd.Replica{Version: Version(), Schema: Schema(), HTTP: advertisedAddress(ctx, cfg)}
	for _, c := range cfg.Clusters {
		self.Clusters = append(self.Clusters, c.Core)
	}

	session, err := etcd.Join(ctx, EtcdConfig(cfg), self)
	if errors.Is(err, etcd.ErrForeign) {
		return nil, &config.Error{Problems: []config.Mistake{{Path: "store.etcd.prefix", Text: cfg.Store.Etcd.Prefix + ": " + err.Error()}}}
	}
	return session, err
}

// errServes is the cause with which a replica's standby ends when the replica takes over.
var errServes = errors.New("this replica serves now")

// StandBy waits until this process is the active one of the alsbot replicas that share a store in etcd. With the engine bolt there are
// no replicas, and it returns at once. While it waits, it answers requests with the name of the serving replica.
// If ctx ends first, for example by a reload, StandBy returns the cause.
func (start *Start) StandBy(ctx context.Context, cfg *config.Config, log *slog.Logger) error {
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
	s := &standby{log: log, reload: start.Reload}
	s.setState("this replica is starting")
	standbyCtx, endStandby := context.WithCancelCause(ctx)
	defer endStandby(nil)

	listenResult := make(chan error, 1)
	go func() {
		listenResult <- s.answerRequests(standbyCtx, cfg)
		endStandby(nil) // Without a socket, waiting is pointless.
	}()

	waitErr := s.wait(standbyCtx, cfg, r)
	endStandby(errServes)

	// A failure to listen also ends the wait, so its error comes first.
	listenErr := <-listenResult
	if err := cmp.Or(listenErr, waitErr, context.Cause(ctx)); err != nil {
		return errors.Join(err, r.close())
	}

	// The replica may have been on standby for months, and must not serve with outdated access rights. So it restarts if the config
	// file has changed. A config with a mistake changes nothing, as at any reload.
	if start.Changed != nil && start.Changed() {
		if err := start.Reload(); err == nil {
			return r.close()
		}
	}

	start.replica = r
	return nil
}

// standby answers requests while another replica serves.
type standby struct {
	log     *slog.Logger
	reload  func() error
	state   atomic.Pointer[string]
	serving atomic.Pointer[etcd.Replica] // serving is nil if the serving replica is unknown.
}

// answerRequests answers health checks, the command line and systemd, and forwards Slack's requests, until ctx ends.
func (s *standby) answerRequests(ctx context.Context, cfg *config.Config) error {
	return listen(ctx, cfg.Admin, s.healthHandler(), s.localHandler(), func(ctx context.Context) error {
		g, ctx := errgroup.WithContext(ctx)
		g.Go(func() error { return s.forwardSlackRequests(ctx, cfg) })
		g.Go(func() error { return notifySystemd(ctx, s.log, func(context.Context) {}) })
		return g.Wait()
	})
}

// setState sets the sentence that describes the replica's state, and logs it if it changed.
func (s *standby) setState(state string) {
	if old := s.state.Swap(&state); old == nil || *old != state {
		s.log.Info(state)
	}
}

// wait joins the replicas in etcd, stores the session in r, and returns when this replica holds the lock that makes it the active one.
// Until then, it keeps track of which replica serves.
func (s *standby) wait(ctx context.Context, cfg *config.Config, r *replica) (err error) {
	r.session, err = s.joinWithRetries(ctx, cfg)
	if err != nil {
		return err
	}

	return r.session.Serve(ctx, func(holder etcd.Replica, err error) {
		if err != nil {
			s.setJoinFailure(err)
			return
		}
		s.serving.Store(&holder)
		s.setState(standbyState(holder))
	})
}

// joinWithRetries joins the replicas. It tries again every second, because all of etcd may be starting up. It gives up when ctx ends,
// or after a mistake in the config.
func (s *standby) joinWithRetries(ctx context.Context, cfg *config.Config) (*etcd.Session, error) {
	for {
		session, err := joinReplicas(ctx, cfg)
		if err == nil || errors.As(err, new(*config.Error)) {
			return session, err
		}

		s.setJoinFailure(err)
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-time.After(time.Second):
		}
	}
}

func (s *standby) setJoinFailure(err error) {
	s.setState("this replica can't join the others: " + err.Error())
}

// standbyState describes the state of a replica that waits while holder serves.
func standbyState(holder etcd.Replica) string {
	return fmt.Sprintf("this replica stands by; %s serves (process %d)", holder.Host, holder.PID)
}

// healthHandler answers that the process is alive and not ready. With ?standby=ok, a replica on standby counts as ready. That is for
// deployments that wait for a new version, not for load balancers.
func (s *standby) healthHandler() http.Handler {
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

// localHandler answers the command line of a replica on standby. It accepts a reload, and refuses all else with the replica's state.
func (s *standby) localHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /reload", reloadHandler(s.reload))
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		respondText(w, http.StatusServiceUnavailable, *s.state.Load()+". To see all replicas, run `alsbot replicas`\n")
	})
	return mux
}

// open opens the store for the bot. With the engine bolt, r is nil, and the store is the file at store.path.
func (r *replica) open(cfg *config.Config, opts ...store.Option) (store.Store, error) {
	if r == nil {
		return OpenStore(cfg, opts...)
	}
	opts = append(opts, store.Ordered(runs.Ordered...), store.Migrations(runs.Migrations()...))
	return openEtcd(r.session, cfg, cfg.Store.Path+".mirror", opts)
}

// openEtcd opens the store in etcd, with a local mirror of its records at path. The session must hold the lock.
func openEtcd(session *etcd.Session, cfg *config.Config, path string, opts []store.Option) (_ store.Store, err error) {
	var output store.Output
	if url := cfg.Store.Output.URL; url != "" {
		if output, err = copies.OpenOutput(cfg.S3, url); err != nil {
			return nil, errors.Join(fmt.Errorf("store.output.url: %w", err), session.Close())
		}
	}
	return session.Open(path, output, append(opts, store.CopyBeside(cfg.Store.Path))...)
}

// watchLock returns an error once this replica has lost the lock, because another replica may then serve. It returns nil when ctx ends.
func (r *replica) watchLock(ctx context.Context) error {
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

// close ends the replica's session in etcd, and releases its lock on this host.
func (r *replica) close() (err error) {
	if r == nil {
		return nil
	}
	if r.session != nil {
		err = r.session.Close()
	}
	return errors.Join(err, r.lock.Close())
}

// idleStore is a copy of the records in the temporary directory dir. The command line uses it while no bot serves.
type idleStore struct {
	store.Store
	dir string
}

// Close closes the store, and removes its directory.
func (s *idleStore) Close() error { return errors.Join(s.Store.Close(), os.RemoveAll(s.dir)) }

// lockIdleEtcd returns a session that holds the lock of the store in etcd, for a command that uses the store while no bot does.
// If a replica serves, it doesn't wait, and the error wraps store.ErrHeld.
func lockIdleEtcd(cfg *config.Config) (*etcd.Session, error) {
	ctx, stop := context.WithCancelCause(context.Background())
	defer stop(nil)

	session, err := joinReplicas(ctx, cfg)
	if err != nil {
		return nil, err
	}

	// Serve calls the function if it has to wait for the lock. Ending ctx makes it return instead.
	err = session.Serve(ctx, func(holder etcd.Replica, err error) {
		if err != nil {
			stop(err)
			return
		}
		stop(fmt.Errorf("%w: %s serves (process %d): run this there, or stop all replicas first", store.ErrHeld, holder.Host, holder.PID))
	})
	if err != nil {
		return nil, errors.Join(err, session.Close())
	}

	return session, nil
}

// openIdle opens the store in etcd for a command that works without the bot. It fails with store.ErrHeld if a replica serves.
func openIdle(cfg *config.Config, opts []store.Option) (store.Store, error) {
	session, err := lockIdleEtcd(cfg)
	if err != nil {
		return nil, err
	}

	dir, err := os.MkdirTemp("", "alsbot-store-")
	if err != nil {
		return nil, errors.Join(err, session.Close())
	}

	st, err := openEtcd(session, cfg, filepath.Join(dir, "mirror"), opts)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return &idleStore{st, dir}, nil
}
