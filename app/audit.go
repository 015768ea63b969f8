package app

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"

	"alsbot/app/trust"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/jobs/housekeeping/snapshots"
	"alsbot/store"
)

// LocalUser returns the user who runs this program on the alsbot host.
func LocalUser() runs.Principal {
	return runs.Principal{Source: runs.FromLocal, ID: userName(os.Getuid())}
}

// noteStart logs the config's broken schedules, and records the start and the config in the audit log. A failure is only logged,
// so that a full store doesn't stop the work in progress.
func (a *App) noteStart(ctx context.Context) {
	for _, broken := range a.cfg.Broken {
		a.log.Error(broken.Message())
	}

	// The two records are independent, so each is tried.
	err := errors.Join(a.noteVersionAndDigest(ctx), a.noteConfig(ctx))
	if err != nil && ctx.Err() == nil {
		a.log.Error("noting the start in the audit log", "error", err)
	}
}

// noteVersionAndDigest appends the entry "started" to the audit log, with alsbot's version and the digest of its config.
func (a *App) noteVersionAndDigest(ctx context.Context) error {
	digest, err := a.cfg.Digest()
	if err != nil {
		return err
	}

	detail := fmt.Sprintf("version %s, config sha256 %s", Version(), digest)
	return a.note(ctx, auditlog.Entry{By: runs.System, Action: "started", Detail: detail})
}

// noteStop records alsbot's stop in the audit log. Repeated refusals of commands are counted in memory, so it also writes those counts.
// cause is why the context ended. partErr is the error of a part of alsbot that failed, such as the Slack bot, or nil.
func (a *App) noteStop(cause, partErr error) {
	ctx := context.Background()
	detail := "told to stop"
	switch {
	case partErr != nil:
		detail = "after an error: " + partErr.Error()
	case errors.Is(cause, ErrReload):
		detail = "to reload its config"
	}

	// The stop is recorded even if the refusals can't be.
	const evenIfNotDue = true
	err := errors.Join(
		a.ledger.FlushRefusals(ctx, evenIfNotDue),
		a.note(ctx, auditlog.Entry{By: runs.System, Action: "stopped", Detail: detail}),
	)
	if err != nil {
		a.log.Error("noting the stop in the audit log", "error", err)
	}
}

// note appends an entry to the audit log.
func (a *App) note(ctx context.Context, entry auditlog.Entry) error {
	return NoteIn(ctx, a.store, entry)
}

// NoteIn appends an entry to the audit log of a store.
func NoteIn(ctx context.Context, st store.Store, entry auditlog.Entry) error {
	return st.Update(ctx, func(tx store.Tx) error { return auditlog.Note(tx, entry) })
}

// SnapshotEntry returns the audit entry for taking a snapshot. The snapshot contains its own entry.
func SnapshotEntry(by runs.Principal, file string) auditlog.Entry {
	return auditlog.Entry{By: by, Action: auditlog.ActionSnapshot, Detail: file}
}

// auditRoutes registers the handlers that answer the command line about the audit log.
func (ad *admin) auditRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /audit", func(w http.ResponseWriter, r *http.Request) {
		// The optional head is the number and hash of an entry that somebody noted earlier. The log must still contain that entry.
		var head auditlog.AuditHead
		if text := r.URL.Query().Get("head"); text != "" {
			var err error
			if head, err = auditlog.ParseHead(text); err != nil {
				respondText(w, http.StatusBadRequest, err.Error()+"\n")
				return
			}
		}

		verified, err := VerifyAudit(r.Context(), ad.app.cfg, ad.app.store, head)
		respond(w, verified, err)
	})

	mux.HandleFunc("GET /audit/export", func(w http.ResponseWriter, r *http.Request) {
		if err := auditlog.ExportAudit(r.Context(), ad.app.store, w); err != nil {
			ad.app.log.Error("sending the audit log to the command line", "error", err)
			panic(http.ErrAbortHandler) // A partial export must not look complete.
		}
	})

	mux.HandleFunc("POST /changes", ad.listChanges)
	// `alsbot trust` records here which SSH host keys it adds to known_hosts.
	mux.HandleFunc("POST /audit/trusted", func(w http.ResponseWriter, r *http.Request) {
		var addition trust.Addition
		if !decodeBody(w, r, &addition) {
			return
		}
		respond(w, true, ad.app.note(r.Context(), addition.Entry(peer(r))))
	})
}

// snapshot sends a copy of the store. It sends the copy even if the audit log can't record the request, as on a full disk.
func (ad *admin) snapshot(w http.ResponseWriter, r *http.Request) {
	if err := ad.app.note(r.Context(), SnapshotEntry(peer(r), r.URL.Query().Get("file"))); err != nil {
		ad.app.log.Error("noting a snapshot in the audit log", "error", err)
	}
	if err := ad.app.store.Snapshot(r.Context(), w); err != nil {
		ad.app.log.Error("sending a snapshot to the command line", "error", err)
		panic(http.ErrAbortHandler)
	}
}

// takeSnapshots writes a snapshot to the locations of store.snapshots now. If only some locations fail, the response is
// a success that contains the error's text.
func (ad *admin) takeSnapshots(w http.ResponseWriter, r *http.Request) {
	locations := ad.app.cfg.Store.Snapshots.To
	if len(locations) == 0 {
		respondText(w, http.StatusBadRequest, "the running alsbot has no store.snapshots: run `alsbot reload`\n")
		return
	}

	taken, err := snapshots.Take(r.Context(), ad.app.cfg, ad.app.store, peer(r), locations)
	if err != nil && len(taken.Places) == 0 {
		respond(w, nil, err)
		return
	}

	answer := snapshots.Answer{Taken: taken}
	if err != nil {
		answer.Failure = err.Error()
	}
	respond(w, answer, nil)
}
