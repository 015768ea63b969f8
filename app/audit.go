package app

import (
	"context"
	"encoding/json"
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

// LocalUser is whoever runs this program on the alsbot host.
func LocalUser() runs.Principal {
	return runs.Principal{Source: runs.FromLocal, ID: userName(os.Getuid())}
}

// noteStart records the start and the config's digest in the audit log. A failure is only logged, so that a full store doesn't stop
// the work in progress.
func (a *App) noteStart(ctx context.Context) {
	for _, b := range a.cfg.Broken {
		a.log.Error(b.Says())
	}

	digest, err := a.cfg.Digest()
	if err == nil {
		err = a.note(ctx, auditlog.Entry{By: runs.System, Action: "started",
			Detail: fmt.Sprintf("version %s, config sha256 %s", Version(), digest)})
	}
	err = errors.Join(err, a.noteConfig(ctx))
	if err != nil && ctx.Err() == nil {
		a.log.Error("noting the start in the audit log", "error", err)
	}
}

// noteStop records the stop in the audit log, with the refusals that were not counted there yet. cause is why the
// context ended, and why is the error of a part that failed, or nil.
func (a *App) noteStop(cause, why error) {
	ctx := context.Background()
	detail := "told to stop"
	switch {
	case why != nil:
		detail = "after an error: " + why.Error()
	case errors.Is(cause, ErrReload):
		detail = "to reload its config"
	}

	const evenIfNotDue = true
	err := errors.Join(
		a.ledger.FlushRefusals(ctx, evenIfNotDue),
		a.note(ctx, auditlog.Entry{By: runs.System, Action: "stopped", Detail: detail}),
	)
	if err != nil {
		a.log.Error("noting the stop in the audit log", "error", err)
	}
}

func (a *App) note(ctx context.Context, en auditlog.Entry) error { return NoteIn(ctx, a.store, en) }

// NoteIn appends an entry to the audit log of a store.
func NoteIn(ctx context.Context, st store.Store, en auditlog.Entry) error {
	return st.Update(ctx, func(tx store.Tx) error { return auditlog.Note(tx, en) })
}

// SnapshotEntry returns the audit entry for taking a snapshot. The snapshot contains its own entry.
func SnapshotEntry(by runs.Principal, file string) auditlog.Entry {
	return auditlog.Entry{By: by, Action: auditlog.ActionSnapshot, Detail: file}
}

// auditRoutes answers the command line about the audit log.
func (ad *admin) auditRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /audit", func(w http.ResponseWriter, r *http.Request) {
		var head auditlog.AuditHead
		if text := r.URL.Query().Get("head"); text != "" {
			var err error
			if head, err = auditlog.ParseHead(text); err != nil {
				say(w, http.StatusBadRequest, err.Error()+"\n")
				return
			}
		}
		found, err := VerifyAudit(r.Context(), ad.app.cfg, ad.app.store, head)
		respond(w, found, err)
	})

	mux.HandleFunc("GET /audit/export", func(w http.ResponseWriter, r *http.Request) {
		if err := auditlog.ExportAudit(r.Context(), ad.app.store, w); err != nil {
			ad.app.log.Error("sending the audit log to the command line", "error", err)
			panic(http.ErrAbortHandler) // A partial export must not look complete.
		}
	})

	mux.HandleFunc("POST /changes", ad.listChanges)
	mux.HandleFunc("POST /audit/trusted", func(w http.ResponseWriter, r *http.Request) {
		var t trust.Addition
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 64<<10)).Decode(&t); err != nil {
			say(w, http.StatusBadRequest, "reading the request: "+err.Error()+"\n")
			return
		}
		respond(w, true, ad.app.note(r.Context(), t.Entry(peer(r))))
	})
}

// snapshot sends a copy of the store. It sends the copy even if the audit log can't record that, as on a full disk.
func (ad *admin) snapshot(w http.ResponseWriter, r *http.Request) {
	if err := ad.app.note(r.Context(), SnapshotEntry(peer(r), r.URL.Query().Get("file"))); err != nil {
		ad.app.log.Error("noting a snapshot in the audit log", "error", err)
	}
	if err := ad.app.store.Snapshot(r.Context(), w); err != nil {
		ad.app.log.Error("sending a snapshot to the command line", "error", err)
		panic(http.ErrAbortHandler)
	}
}

// takeSnapshots writes a snapshot to the locations of store.snapshots now.
func (ad *admin) takeSnapshots(w http.ResponseWriter, r *http.Request) {
	to := ad.app.cfg.Store.Snapshots.To
	if len(to) == 0 {
		say(w, http.StatusBadRequest, "the running alsbot has no store.snapshots: run `alsbot reload`\n")
		return
	}
	taken, err := snapshots.Take(r.Context(), ad.app.cfg, ad.app.store, peer(r), to)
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
