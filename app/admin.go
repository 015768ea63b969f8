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

// admin serves two kinds of requests. Over TCP, it serves health and metrics, which reveal nothing about runs.
// Over a Unix socket, which only the bot's own user and root can open, it serves the local command line.
type admin struct {
	app     *App
	metrics *metrics.Set
	reload  func() error
	cleaner mask.Cleaner
}

func newAdmin(a *App, m *metrics.Set) *admin {
	return &admin{app: a, metrics: m, cleaner: mask.NewCleaner(a.cfg.Secrets()...)}
}

const (
	// stopWait is how long requests in progress may take when alsbot stops.
	stopWait = 2 * time.Second

	// maxRequestBytes limits the body of a request from the command line.
	maxRequestBytes = 64 << 10
)

// run serves requests until ctx ends. Once it listens, it notifies systemd that alsbot is ready.
func (ad *admin) run(ctx context.Context) error {
	return listen(ctx, ad.app.cfg.Admin, ad.healthHandler(), ad.localHandler(), func(ctx context.Context) error {
		return notifySystemd(ctx, ad.app.log, ad.app.pingStore)
	})
}

// listen serves health on the TCP address of cfg and local on its socket, until ctx ends. Each is left out if cfg doesn't set it.
// listen calls whenListening once the command line can reach alsbot.
func listen(ctx context.Context, cfg config.Admin, health, local http.Handler, whenListening func(context.Context) error) error {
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

	g.Go(func() error { return whenListening(gctx) })
	return g.Wait()
}

// listenSocket listens on a Unix socket, and replaces the socket file that an earlier bot left at path. That is safe, because
// the store's lock already ruled out that another bot of this installation is alive.
func listenSocket(ctx context.Context, path string) (net.Listener, error) {
	if err := checkSocketPath(path); err != nil {
		return nil, err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("taking over the socket %s (admin.socket): %w", path, err)
	}

	// The socket gets the mode 0600, so that only the bot's user and root can open it.
	previousMask := unix.Umask(0o177)
	l, err := (&net.ListenConfig{}).Listen(ctx, "unix", path)
	unix.Umask(previousMask)
	if err != nil {
		return nil, fmt.Errorf("listening on the socket %s (admin.socket): %w", path, err)
	}
	return l, nil
}

// checkSocketPath returns an error if a file exists at path and isn't a socket.
func checkSocketPath(path string) error {
	if info, err := os.Lstat(path); err == nil && info.Mode().Type() != os.ModeSocket {
		return fmt.Errorf("admin.socket: %s exists but isn't a socket: set another path, or move that file away", path)
	}
	return nil
}

// AtSocket returns an HTTP client that sends every request to the bot's Unix socket at path. It ignores the host in URLs.
func AtSocket(path string) *http.Client {
	return &http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", path)
		},
	}}
}

// serve answers HTTP requests on l until ctx ends. Requests in progress then get stopWait to finish.
func serve(ctx context.Context, l net.Listener, h http.Handler) error {
	srv := &http.Server{
		Handler:           h,
		ReadHeaderTimeout: 5 * time.Second,
		MaxHeaderBytes:    16 << 10,
		ConnContext:       withPeer,
		BaseContext:       func(net.Listener) context.Context { return ctx },
	}

	stopped := make(chan error, 1)
	go func() {
		<-ctx.Done()
		stopCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopWait)
		defer cancel()
		stopped <- srv.Shutdown(stopCtx)
	}()

	if err := srv.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}

	return <-stopped
}

// healthHandler returns the handler for requests from outside the host.
func (ad *admin) healthHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { respondText(w, http.StatusOK, "ok\n") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		// The answer lists every reason why alsbot isn't ready.
		if err := errors.Join(ad.app.store.Ready(), ad.app.chat.Ready()); err != nil {
			respondText(w, http.StatusServiceUnavailable, err.Error()+"\n")
			return
		}
		respondText(w, http.StatusOK, "ready\n")
	})

	mux.Handle("GET /metrics", ad.metrics.Handler())
	return mux
}

// localHandler returns the handler for the requests that commands such as `alsbot do` send to the running bot over its Unix socket.
func (ad *admin) localHandler() http.Handler {
	engine := ad.app.engine
	mux := http.NewServeMux()
	mux.HandleFunc("POST /ask", ad.ask)
	mux.HandleFunc("POST /propose", ad.propose)
	mux.HandleFunc("GET /runs", ad.listRuns)
	mux.HandleFunc("GET /runs/{id}", ad.getRun)
	mux.HandleFunc("GET /runs/{id}/output", ad.output)
	// This tells how many bytes of its archive a running export has written.
	mux.HandleFunc("GET /runs/{id}/written", func(w http.ResponseWriter, r *http.Request) {
		bytes, err := engine.Written(r.Context(), r.PathValue("id"))
		respond(w, bytes, err)
	})

	// This tells on which other clusters a run's patches are already installed, or where to install them next.
	mux.HandleFunc("GET /runs/{id}/promotion", func(w http.ResponseWriter, r *http.Request) {
		run, _, err := ad.app.ledger.Load(r.Context(), r.PathValue("id"))
		respond(w, engine.Promotion(r.Context(), run), err)
	})

	// This lists the names that shell completion offers, such as those of hosts and schedules.
	mux.HandleFunc("GET /known", func(w http.ResponseWriter, r *http.Request) {
		form, err := engine.Form(r.Context(), peer(r), model.Request{Cluster: r.URL.Query().Get("cluster")}, "")
		respond(w, form.Names, err)
	})

	// This lists the recorded addresses of each cluster, by which `alsbot check` recognizes a renamed cluster.
	mux.HandleFunc("GET /cores", func(w http.ResponseWriter, r *http.Request) {
		cores, err := ad.app.cores(r.Context())
		respond(w, cores, err)
	})

	// This lists the directories and buckets that contain unencrypted copies or snapshots.
	mux.HandleFunc("GET /plain", func(w http.ResponseWriter, r *http.Request) {
		plain, err := readPlainFiles(r.Context(), ad.app.cfg, ad.app.store)
		respond(w, plain, err)
	})

	mux.HandleFunc("GET /installation", func(w http.ResponseWriter, r *http.Request) {
		id, err := runs.Installation(r.Context(), ad.app.store)
		respond(w, id, err)
	})

	mux.HandleFunc("POST /reload", reloadHandler(ad.reload))
	mux.HandleFunc("GET /snapshot", ad.snapshot)
	mux.HandleFunc("POST /snapshots", ad.takeSnapshots)
	mux.HandleFunc("GET /watch", ad.watch)
	mux.HandleFunc("GET /problems", ad.problems)
	mux.HandleFunc("GET /nagios", ad.nagios)
	mux.HandleFunc("GET /doctor", ad.doctor)
	mux.HandleFunc("GET /reconcile", func(w http.ResponseWriter, r *http.Request) {
		result, err := ad.app.housekeeper.Reconcile(r.Context())
		respond(w, result, err)
	})

	mux.Handle("GET /metrics", ad.metrics.Handler())
	ad.auditRoutes(mux)
	ad.backupRoutes(mux)
	return onlyOwnRelease(mux)
}

// ask passes a command that was typed on the command line to the engine, and responds with the engine's answer.
func (ad *admin) ask(w http.ResponseWriter, r *http.Request) {
	var command struct{ Key, Text string }
	if !decodeBody(w, r, &command) {
		return
	}

	answer, err := ad.app.engine.Ask(r.Context(), reply.Ask{Key: "local/" + command.Key, By: peer(r), Text: command.Text})
	respond(w, answer, err)
}

// getRun responds with one run, which is the record of a requested command, and with the people who approved it. Secrets are masked.
func (ad *admin) getRun(w http.ResponseWriter, r *http.Request) {
	run, approval, err := ad.app.ledger.Load(r.Context(), r.PathValue("id"))
	if err != nil {
		respond(w, nil, err)
		return
	}

	// Anyone with Slack's response URL can answer as alsbot, so the caller doesn't get it.
	run.Origin.ResponseURL = ""
	run.Approvers = approval.Approvers()

	// With --break-glass, a run starts without approval. The advice on what to do next then says how to review the run afterwards.
	if run.Request.Has(model.FlagBreakGlass) {
		err := ad.app.store.View(r.Context(), func(tx store.Tx) (err error) {
			run.Next, err = report.NextWithReview(tx, ad.app.cfg, run)
			return err
		})
		if err != nil {
			respond(w, nil, err)
			return
		}
	}

	respond(w, forSocket(ad.masked(run), r.URL.Query().Has("brief")), nil)
}

// reloadHandler returns a handler that calls reload. It responds with the mistakes that prevent the reload, or "" after a success.
func reloadHandler(reload func() error) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		mistakes := ""
		if err := reload(); err != nil {
			mistakes = err.Error()
		}
		respond(w, mistakes, nil)
	}
}

// listRuns responds with the runs that match the query, and their approvers. The parameter n limits their number.
func (ad *admin) listRuns(w http.ResponseWriter, r *http.Request) {
	const defaultLimit = 20
	query := r.URL.Query()
	limit, err := strconv.Atoi(query.Get("n"))
	if err != nil || limit < 1 {
		limit = defaultLimit
	}

	req := model.Request{Operation: "runs", Args: query["state"], Flags: query, Cluster: query.Get("cluster")}
	matches, err := ad.findRuns(r.Context(), peer(r), req, limit)
	if err != nil {
		respond(w, nil, err)
		return
	}

	for i := range matches {
		matches[i] = ad.masked(matches[i])
		matches[i].Origin.ResponseURL = "" // Anyone with this URL can answer as alsbot.
	}

	if err := ad.addApprovers(r.Context(), matches); err != nil {
		respond(w, nil, err)
		return
	}

	sent := make([]any, len(matches))
	for i, run := range matches {
		sent[i] = forSocket(run, query.Has("brief"))
	}
	respond(w, sent, nil)
}

// findRuns returns up to limit runs that match req, which is a request to list runs. If req uses the former name of a renamed cluster
// and nothing matches, findRuns tries the present name, because the stored runs move to that name.
func (ad *admin) findRuns(ctx context.Context, by runs.Principal, req model.Request, limit int) ([]runs.Run, error) {
	list, err := ad.app.engine.FindRuns(ctx, by, req, limit)
	if err != nil {
		return nil, err
	}

	// Cluster also finds a cluster by its former name.
	cluster, isKnown := ad.app.cfg.Cluster(req.Cluster)
	isFormerName := isKnown && cluster.Name != req.Cluster
	if !isFormerName || len(list.Runs) > 0 {
		return list.Runs, nil
	}

	req.Cluster = cluster.Name
	list, err = ad.app.engine.FindRuns(ctx, by, req, limit)
	return list.Runs, err
}

// decodeBody reads the JSON body of a request into v. If that fails, it responds with the error and returns false.
func decodeBody(w http.ResponseWriter, r *http.Request, v any) bool {
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBytes)).Decode(v); err != nil {
		respondText(w, http.StatusBadRequest, "reading the request: "+err.Error()+"\n")
		return false
	}
	return true
}

// respond answers with v as JSON or, if err isn't nil, with the error's text and a fitting HTTP status.
func respond(w http.ResponseWriter, v any, err error) {
	if errors.Is(err, context.Canceled) {
		panic(http.ErrAbortHandler) // The bot is stopping or the client is gone, so there is no answer.
	}

	if err != nil {
		if notFound, ok := errors.AsType[*runs.NotFoundError](err); ok { // The command line adds its own advice.
			respondText(w, http.StatusNotFound, fmt.Sprintf("there is no run %q\n", notFound.ID))
			return
		}

		code := http.StatusInternalServerError
		if errors.As(err, new(*model.Refusal)) {
			code = http.StatusBadRequest
		}
		respondText(w, code, err.Error()+"\n")
		return
	}

	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(v); err != nil {
		panic(http.ErrAbortHandler) // The client is gone.
	}
}

// respondText answers with plain text.
func respondText(w http.ResponseWriter, code int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(code)
	_, _ = w.Write([]byte(text)) // The client may be gone.
}

// forSocket returns a run as it is sent over the socket. With brief, the words that the commands of many hosts repeat, such as their
// scripts, are sent only once.
func forSocket(r runs.Run, brief bool) any {
	if brief {
		return runs.Packed(r)
	}
	return r
}
