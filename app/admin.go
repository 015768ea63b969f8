package app

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"alsbot/app/metrics"
	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/present/mask"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// admin serves health and metrics over TCP, which reveal nothing about runs.
// It serves the local command line over a socket that only the bot's own user
// and root can open.
type admin struct {
	app     *App
	metrics *metrics.Set
	reload  func() error
	cleaner mask.Cleaner
}

func newAdmin(a *App, m *metrics.Set) *admin {
	return &admin{app: a, metrics: m, cleaner: mask.NewCleaner(a.cfg.Secrets()...)}
}

// stopWait is how long requests in progress may take when alsbot stops.
const stopWait = 2 * time.Second

func (ad *admin) run(ctx context.Context) error {
	return listen(ctx, ad.app.cfg.Admin, ad.health(), ad.local(), func(ctx context.Context) error {
		return notifySystemd(ctx, ad.app.log, ad.app.readsStore)
	})
}

// listen serves health and local until ctx ends. It calls then once the command
// line can reach alsbot.
func listen(ctx context.Context, cfg config.Admin, health, local http.Handler, then func(context.Context) error) error {
	g, gctx := errgroup.WithContext(ctx)
	if addr := cfg.Listen; addr != "" {
		l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", addr)
		if err != nil {
			return fmt.Errorf("listening on %s (admin.listen): %w", addr, err)
		}
		g.Go(func() error { return serve(gctx, l, health) })
	}

	if path := cfg.Socket; path != "" {
		l, err := listenSocket(ctx, path)
		if err != nil {
			return err
		}
		g.Go(func() error { return serve(gctx, l, local) })
	}

	g.Go(func() error { return then(gctx) })
	return g.Wait()
}

// listenSocket replaces a socket that an earlier bot left. The store's lock
// has already ruled out that another bot of this installation is alive.
func listenSocket(ctx context.Context, path string) (net.Listener, error) {
	if err := notASocket(path); err != nil {
		return nil, err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("taking over the socket %s (admin.socket): %w", path, err)
	}

	// The socket gets the mode 0600, so that only the bot's user and root can open it.
	old := unix.Umask(0o177)
	l, err := (&net.ListenConfig{}).Listen(ctx, "unix", path)
	unix.Umask(old)
	if err != nil {
		return nil, fmt.Errorf("listening on the socket %s (admin.socket): %w", path, err)
	}
	return l, nil
}

// notASocket returns an error if a file of another kind has the socket's path.
func notASocket(path string) error {
	if info, err := os.Lstat(path); err == nil && info.Mode().Type() != os.ModeSocket {
		return fmt.Errorf("admin.socket: %s exists but isn't a socket: set another path, or move that file away", path)
	}
	return nil
}

// AtSocket returns a client of the bot that listens on a socket, whatever the host of its URLs.
func AtSocket(path string) *http.Client {
	return &http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", path)
		},
	}}
}

func serve(ctx context.Context, l net.Listener, h http.Handler) error {
	srv := &http.Server{
		Handler: h, ReadHeaderTimeout: 5 * time.Second, MaxHeaderBytes: 16 << 10,
		ConnContext: withPeer,
		BaseContext: func(net.Listener) context.Context { return ctx },
	}
	stopped := make(chan error, 1)
	go func() {
		<-ctx.Done()
		sctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopWait)
		defer cancel()
		stopped <- srv.Shutdown(sctx)
	}()
	if err := srv.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}

	return <-stopped
}

// health returns the handler for requests from outside the host.
func (ad *admin) health() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { say(w, http.StatusOK, "ok\n") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if err := errors.Join(ad.app.store.Ready(), ad.app.chat.Ready()); err != nil {
			say(w, http.StatusServiceUnavailable, err.Error()+"\n")
			return
		}
		say(w, http.StatusOK, "ready\n")
	})

	mux.Handle("GET /metrics", ad.metrics.Handler())
	return mux
}

// local returns the handler for the command line's requests over the socket.
func (ad *admin) local() http.Handler {
	e := ad.app.engine
	mux := http.NewServeMux()
	mux.HandleFunc("POST /ask", func(w http.ResponseWriter, r *http.Request) {
		var q struct{ Key, Text string }
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 64<<10)).Decode(&q); err != nil {
			say(w, http.StatusBadRequest, "reading the request: "+err.Error()+"\n")
			return
		}
		ans, err := e.Ask(r.Context(), reply.Ask{Key: "local/" + q.Key, By: peer(r), Text: q.Text})
		respond(w, ans, err)
	})

	mux.HandleFunc("POST /propose", ad.propose)
	mux.HandleFunc("GET /runs", ad.listRuns)
	mux.HandleFunc("GET /runs/{id}", func(w http.ResponseWriter, r *http.Request) {
		run, approval, err := ad.app.ledger.Load(r.Context(), r.PathValue("id"))
		// Anyone with the response URL can answer as alsbot, so the caller doesn't get it.
		run.Origin.ResponseURL = ""
		run.Approvers = approval.Approvers()
		if err == nil && run.Request.Has(model.FlagBreakGlass) {
			err = ad.app.store.View(r.Context(), func(tx store.Tx) (err error) {
				run.Next, err = report.NextWithReview(tx, ad.app.cfg, run)
				return err
			})
		}

		respond(w, withoutScriptsIfHuge(ad.masked(run), r.URL.Query().Has("brief")), err)
	})

	mux.HandleFunc("GET /runs/{id}/output", ad.output)
	mux.HandleFunc("GET /runs/{id}/written", func(w http.ResponseWriter, r *http.Request) {
		bytes, err := e.Written(r.Context(), r.PathValue("id"))
		respond(w, bytes, err)
	})

	mux.HandleFunc("GET /runs/{id}/promotion", func(w http.ResponseWriter, r *http.Request) {
		run, _, err := ad.app.ledger.Load(r.Context(), r.PathValue("id"))
		respond(w, e.Promotion(r.Context(), run), err)
	})

	mux.HandleFunc("GET /known", func(w http.ResponseWriter, r *http.Request) {
		f, err := e.Form(r.Context(), peer(r), model.Request{Cluster: r.URL.Query().Get("cluster")}, "")
		respond(w, f.Names, err)
	})

	mux.HandleFunc("GET /cores", func(w http.ResponseWriter, r *http.Request) {
		cores, err := ad.app.cores(r.Context())
		respond(w, cores, err)
	})

	mux.HandleFunc("GET /plain", func(w http.ResponseWriter, r *http.Request) {
		plain, err := readPlainFiles(r.Context(), ad.app.cfg, ad.app.store)
		respond(w, plain, err)
	})

	mux.HandleFunc("GET /installation", func(w http.ResponseWriter, r *http.Request) {
		id, err := runs.Installation(r.Context(), ad.app.store)
		respond(w, id, err)
	})

	mux.HandleFunc("POST /reload", reloading(ad.reload))
	mux.HandleFunc("GET /snapshot", ad.snapshot)
	mux.HandleFunc("POST /snapshots", ad.takeSnapshots)
	mux.HandleFunc("GET /watch", ad.watch)
	mux.HandleFunc("GET /problems", ad.problems)
	mux.HandleFunc("GET /nagios", ad.nagios)
	mux.HandleFunc("GET /doctor", ad.doctor)
	mux.HandleFunc("GET /reconcile", func(w http.ResponseWriter, r *http.Request) {
		found, err := ad.app.housekeeper.Reconcile(r.Context())
		respond(w, found, err)
	})

	mux.Handle("GET /metrics", ad.metrics.Handler())
	ad.auditRoutes(mux)
	ad.backupRoutes(mux)
	return onlyOwnRelease(mux)
}

// reloading answers with the mistakes that keep alsbot from reloading its config.
func reloading(reload func() error) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		mistakes := ""
		if err := reload(); err != nil {
			mistakes = err.Error()
		}
		respond(w, mistakes, nil)
	}
}

func (ad *admin) listRuns(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	n, err := strconv.Atoi(q.Get("n"))
	if err != nil || n < 1 {
		n = 20
	}

	req := model.Request{Operation: "runs", Args: q["state"], Flags: q, Cluster: q.Get("cluster")}
	found, err := ad.app.engine.FindRuns(r.Context(), peer(r), req, n)
	// The cluster was given by its former name, and its runs have moved to the present name.
	if c, ok := ad.app.cfg.Cluster(req.Cluster); ok && c.Name != req.Cluster && len(found.Runs) == 0 && err == nil {
		req.Cluster = c.Name
		found, err = ad.app.engine.FindRuns(r.Context(), peer(r), req, n)
	}

	for i := range found.Runs {
		found.Runs[i] = withoutScriptsIfHuge(ad.masked(found.Runs[i]), q.Has("brief"))
		found.Runs[i].Origin.ResponseURL = "" // Anyone with this URL can answer as alsbot.
	}

	respond(w, found.Runs, errors.Join(err, ad.addApprovers(r.Context(), found.Runs)))
}

// respond answers with v as JSON or, if err isn't nil, with the error's text and a fitting HTTP status.
func respond(w http.ResponseWriter, v any, err error) {
	if errors.Is(err, context.Canceled) {
		panic(http.ErrAbortHandler) // The bot is stopping or the client is gone, so there is no answer.
	}
	if err != nil {
		if nf, ok := errors.AsType[*runs.NotFoundError](err); ok { // The command line adds its own advice.
			say(w, http.StatusNotFound, fmt.Sprintf("there is no run %q\n", nf.ID))
			return
		}
		code := http.StatusInternalServerError
		if errors.As(err, new(*model.Refusal)) {
			code = http.StatusBadRequest
		}
		say(w, code, err.Error()+"\n")
		return
	}

	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(v); err != nil {
		panic(http.ErrAbortHandler) // the client is gone
	}
}

// say answers with plain text.
func say(w http.ResponseWriter, code int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(code)
	_, _ = w.Write([]byte(text)) // the client may be gone
}

// maxHostsWithScripts is the largest roll that is sent with the text of its scripts, which each host's steps repeat.
const maxHostsWithScripts = 400

// withoutScriptsIfHuge returns a very large roll with "" in place of each script's text. A caller that prints no scripts sets brief,
// and gets every run of so many hosts in that form. It changes the run's plan.
func withoutScriptsIfHuge(r runs.Run, brief bool) runs.Run {
	if r.Plan == nil || r.Plan.Roll == nil && !brief {
		return r
	}

	hosts := map[string]bool{}
	for _, s := range r.Plan.Steps {
		hosts[s.Node] = true
	}

	if len(hosts) <= maxHostsWithScripts {
		return r
	}

	drop := func(s *model.Step) {
		if s.IsScript() {
			s.Argv[2] = ""
		}
	}

	for i := range r.Steps {
		drop(&r.Steps[i].Step)
	}

	for _, steps := range [][]model.Step{r.Plan.Steps, r.Plan.Verify} {
		for i := range steps {
			drop(&steps[i])
		}
	}

	return r
}
