package app

import (
	"encoding/json"
	"errors"
	"net/http"

	"alsbot/internal/gate/consent"
	"alsbot/jobs"
)

// propose is POST /ask for the short form of the command line. Its answer may have a Question in the place of a run.
func (ad *admin) propose(w http.ResponseWriter, r *http.Request) {
	var p consent.Proposal
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 64<<10)).Decode(&p); err != nil {
		say(w, http.StatusBadRequest, "reading the request: "+err.Error()+"\n")
		return
	}
	ctx := r.Context()
	if p.At.IsZero() {
		ctx = consent.Require(ctx)
	}
	ask := jobs.Ask{Key: "local/" + p.Key, By: peer(r), Text: p.Text, Shown: jobs.Shown{At: p.At, Digest: p.Digest}}
	answer, err := ad.app.engine.Ask(ctx, ask)
	question, isAsked := errors.AsType[*consent.Question](err)
	if isAsked {
		err = nil
	}
	reply(w, struct {
		jobs.Answer
		Question *consent.Question `json:",omitempty"`
	}{answer, question}, err)
}
