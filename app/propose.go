package app

import (
	"errors"
	"net/http"

	"alsbot/jobs/reply"
)

// propose takes a command that was typed without `do`, such as `alsbot restart nginx`, and responds with the engine's answer.
// If the command needs the person's consent, the response contains a Question instead of a run. After a yes, the command line sends
// the command again, with the time and the digest of the plan that it showed.
func (ad *admin) propose(w http.ResponseWriter, r *http.Request) {
	var proposal reply.Proposal
	if !decodeBody(w, r, &proposal) {
		return
	}

	answer, err := ad.app.engine.Ask(r.Context(), reply.Ask{
		Key:   "local/" + proposal.Key,
		By:    peer(r),
		Text:  proposal.Text,
		Shown: reply.ShownPlan{At: proposal.At, Digest: proposal.Digest},
		// Without the time of a plan, the person hasn't been asked yet.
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
