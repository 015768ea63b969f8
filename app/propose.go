package app

import (
	"errors"
	"net/http"

	"alsbot/jobs/reply"
)

// propose works like ask, but for the short form of the command line. If the command needs the person's consent, the response
// contains a Question instead of a run. The command line then sends the command again, with the plan that it showed.
func (ad *admin) propose(w http.ResponseWriter, r *http.Request) {
	var proposal reply.Proposal
	if !decodeBody(w, r, &proposal) {
		return
	}

	answer, err := ad.app.engine.Ask(r.Context(), reply.Ask{
		Key:          "local/" + proposal.Key,
		By:           peer(r),
		Text:         proposal.Text,
		Shown:        reply.ShownPlan{At: proposal.At, Digest: proposal.Digest},
		NeedsConsent: proposal.At.IsZero(),
	})
	question, isQuestion := errors.AsType[*reply.Question](err)
	if err != nil && !isQuestion {
		respond(w, nil, err)
		return
	}

	type response struct {
		reply.Answer
		Question *reply.Question `json:",omitempty"`
	}
	respond(w, response{answer, question}, nil)
}
