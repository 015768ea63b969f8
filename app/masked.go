package app

import (
	"io"
	"net/http"

	"alsbot/internal/ops/logs"
	"alsbot/internal/runs"
)

// This file masks what the command line gets of a run, because cron mails it, and people paste it. A procedure's output stays as it is:
// it is the team's own, and programs read it.

func (ad *admin) masked(r runs.Run) runs.Run {
	if ad.app.cfg.HasProcedure(r.Request.Operation) {
		return r
	}
	return ad.cleaner.Run(r)
}

// output sends what the steps of a run have printed. Only `alsbot output` into a pipe gets each byte, and never that of a log.
func (ad *admin) output(w http.ResponseWriter, r *http.Request) {
	run, _, err := ad.app.ledger.Load(r.Context(), r.PathValue("id"))
	if err != nil {
		respond(w, nil, err)
		return
	}

	query := r.URL.Query()
	isRaw := len(query) == 0 && run.Request.Operation != logs.Logs.Name
	var to io.Writer = w
	masking := ad.cleaner.SecretsWriter(w)
	if !isRaw && !ad.app.cfg.HasProcedure(run.Request.Operation) {
		to = masking
	}

	switch {
	case query.Has("plain"):
		err = ad.app.engine.WritePlainOutput(r.Context(), run.ID, to)
	case query.Has("failed"):
		err = ad.app.engine.WriteFailedOutput(r.Context(), run.ID, to)
	default:
		withoutLabels := !query.Has("marked")
		err = ad.app.engine.WriteOutput(r.Context(), run.ID, to, withoutLabels)
	}
	if err == nil {
		err = masking.Close()
	}
	if err != nil {
		ad.app.log.Error("sending output to the command line", "run", run.ID, "error", err)
		panic(http.ErrAbortHandler) // A partial output must not look complete.
	}
}
