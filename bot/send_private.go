package bot

import (
	"context"
	"fmt"
	"time"

	"alsbot/runs"
)

// A read answers only the person who asked. There is no living message: the answer
// comes when there is one. What took long, or has more to show, comes as a direct
// message, which notifies and takes files.

const (
	privateShort        = time.Minute
	maxResponseFailures = 2 // of a response URL, after which the answer is a direct message
)

// isPrivate reports whether only its requester sees a run.
func isPrivate(r runs.Run) bool { return r.Private && r.Shared == nil }

// sendPrivate sends the result of a private read.
func (s *attempt) sendPrivate(ctx context.Context, r runs.Run, m content) error {
	if !r.State.Final() || r.By.Source == runs.FromLocal { // the command line prints the result
		return nil
	}
	if r.Origin.Channel != "" {
		m = m.withShareButton(r.ID)
	}
	more := r.State == runs.Succeeded && r.Printed() > 0 && (r.Verdict == nil || !r.Verdict.Whole)
	answer := func(m content) error {
		if r.Origin.ResponseURL != "" {
			return s.client.respond(s.long, r.Origin.ResponseURL, m)
		}
		return s.client.postEphemeral(s.long, r.Origin.Channel, r.By.ID, m) // it was requested in a form
	}
	soon := r.Ended.Sub(r.Asked) < privateShort && r.Origin != (runs.Origin{})
	if r.Origin.ResponseURL != "" && !responseURLValid(r) {
		soon = false
	}
	if !more && soon && s.tally.failed < maxResponseFailures {
		if err := answer(m); !s.needsDirect(r, err) {
			return err
		}
	}
	at, err := s.client.direct(ctx, r.By.ID)
	if err == nil {
		err = s.updateOrPost(ctx, messageRef{}, at, m, m)
	}
	if t := classify(err); t.fate == refused {
		s.respondToRequester(s.long, r, m) // the output is behind its ID
	}
	if err == nil && more && soon && at.Channel != r.Origin.Channel { // who asked looks there
		if bad := answer(s.render.textMessage(fmt.Sprintf(textInDirect, r.Brief()))); bad != nil {
			s.log.Warn("saying where an answer is", "run", r.ID, "error", bad)
		}
	}
	return err
}

// needsDirect reports whether a private answer has to be a direct message after an attempt that ended with err.
// Response URLs are on another host than the Web API, so a firewall may block only them, and for ever.
func (s *attempt) needsDirect(r runs.Run, err error) bool {
	fate := classify(err).fate
	if r.Origin.ResponseURL == "" || fate != unknown && fate != notAccepted {
		return fate == refused
	}
	if s.tally.failed++; s.tally.failed < maxResponseFailures {
		return false
	}
	s.log.Warn("a response URL doesn't work; sending a direct message", "run", r.ID, "error", err,
		"next", "check that this host reaches hooks.slack.com, or set HTTPS_PROXY for alsbot")
	return true
}

// responseURLValid reports whether a run has a response URL at which Slack still accepts answers.
func responseURLValid(r runs.Run) bool {
	return r.Origin.ResponseURL != "" && time.Since(r.Asked) < responseURLLife-time.Minute
}

// respondToRequester sends m to a run's response URL, once, and reports whether Slack has it.
func (s *sender) respondToRequester(ctx context.Context, r runs.Run, m content) bool {
	if !responseURLValid(r) {
		return false
	}
	err := s.client.respond(ctx, r.Origin.ResponseURL, m)
	if err != nil {
		s.log.Warn("notifying the requester", "run", r.ID, "error", err)
	}
	return err == nil
}
