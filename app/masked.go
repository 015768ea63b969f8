package app

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"alsbot/internal/ops/logs"
	"alsbot/internal/runs"
)

// This file masks the secrets in what the command line receives about a run, because cron mails that text, and people paste it.
// The output of a procedure isn't masked, because it is the team's own, and programs read it.

// masked returns the run with its secrets masked. The run of a procedure, a command that the team defines in the config, stays as it is.
func (ad *admin) masked(r runs.Run) runs.Run {
	if ad.app.cfg.HasProcedure(r.Request.Operation) {
		return r
	}
	return ad.cleaner.Run(r)
}

// output sends what the steps of a run printed, with secrets masked. Two outputs aren't masked. One is that of a procedure, a command
// that the team defines in the config. The other is the raw output that `alsbot output` writes into a pipe, which is requested without
// a query. The output of `logs` never counts as raw.
func (ad *admin) output(w http.ResponseWriter, r *http.Request) {
	run, _, err := ad.app.ledger.Load(r.Context(), r.PathValue("id"))
	if err != nil {
		respond(w, nil, err)
		return
	}

	query := r.URL.Query()
	isRaw := len(query) == 0 && run.Request.Operation != logs.Logs.Name
	var out io.Writer = w
	masking := ad.cleaner.SecretsWriter(w)
	if !isRaw && !ad.app.cfg.HasProcedure(run.Request.Operation) {
		out = masking
	}

	abort := func(err error) {
		ad.app.log.Error("sending output to the command line", "run", run.ID, "error", err)
		panic(http.ErrAbortHandler) // A partial output must not look complete.
	}
	if err := ad.writeOutput(r.Context(), run.ID, query, out); err != nil {
		abort(err)
	}
	if err := masking.Close(); err != nil {
		abort(err)
	}
}

// writeOutput writes what a run's commands printed, in the form that the query asks for. "plain" omits the lines that scripts print for
// alsbot itself. "failed" selects the steps that failed. "marked" labels the output of several steps by step and node.
func (ad *admin) writeOutput(ctx context.Context, runID string, query url.Values, out io.Writer) error {
	switch {
	case query.Has("plain"):
		return ad.app.engine.WritePlainOutput(ctx, runID, out)
	case query.Has("failed"):
		return ad.app.engine.WriteFailedOutput(ctx, runID, out)
	default:
		withoutLabels := !query.Has("marked")
		return ad.app.engine.WriteOutput(ctx, runID, out, withoutLabels)
	}
}
