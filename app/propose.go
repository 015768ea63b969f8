package app

import (
	"encoding/json"
	"errors"
	"net/http"

	"alsbot/jobs/reply"
)

// propose is POST /ask for the short form of the command line. Its answer may have a Question in the place of a run.
func (ad *admin) propose(w http.ResponseWriter, r *http.Request) {
	var p reply.Proposal
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 64<<10)).Decode(&p); err != nil {
		respondText(w, http.StatusBadRequest, "reading the request: "+err.Error()+"\n")
		return
	}

	ask := reply.Ask{Key: "local/" + p.Key, By: peer(r), Text: p.Text, Shown: reply.ShownPlan{At: p.At, Digest: p.Digest}}
	ask.NeedsConsent = p.At.IsZero()
	answer, err := ad.app.engine.Ask(r.Context(), ask)
	question, isAsked := errors.AsType[*reply.Question](err)
	if isAsked {
		err = nil
	}
	respond(w, struct {
		reply.Answer
		Question *reply.Question `json:",omitempty"`
	}{answer, question}, err)
}
