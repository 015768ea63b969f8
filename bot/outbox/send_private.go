package outbox

import (
	"context"
	"fmt"
	"time"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/runs"
)

// The result of a private read is shown only to its requester, once, when the read has ended. If the read took long or has
// output, the result comes as a direct message, because that notifies the person and can have files.

const (
	quickRead           = time.Minute
	maxResponseFailures = 2 // After this many failures of a response URL, the answer becomes a direct message.
)

// isPrivate reports whether only its requester sees a run.
func isPrivate(r runs.Run) bool { return r.Private && r.Shared == nil }

// sendPrivate sends the result of a private read.
func (s *attempt) sendPrivate(ctx context.Context, r runs.Run, m view.Message) error {
	if r.By.Source == runs.FromLocal { // The command line prints its own results.
		return nil
	}
	if handled, err := s.sendGrowing(ctx, r, m); handled || !r.State.Final() { // Any other unfinished read has nothing to show.
		return err
	}

	if r.Origin.Channel != "" {
		m = m.WithShareButton(r.ID)
	}

	answered := r.State == runs.Succeeded || r.OnGroup() && r.Verdict != nil // One failed cluster leaves the answers of the others.
	reportLacksOutput := r.Verdict == nil || !r.Verdict.Whole
	hasSheet := r.Verdict != nil && r.Verdict.Sheet != ""
	hasOutput := answered && r.Printed() > 0 && reportLacksOutput || hasSheet
	answer := func(m view.Message) error {
		if r.Origin.ResponseURL != "" {
			return s.client.Respond(s.graceCtx, r.Origin.ResponseURL, m)
		}
		// A request from a form has no response URL.
		return s.client.PostEphemeral(s.graceCtx, r.Origin.Channel, r.By.ID, m)
	}

	stillWatching := r.Ended.Sub(r.Asked) < quickRead && r.Origin != (runs.Origin{})
	if r.Origin.ResponseURL != "" && !responseURLValid(r) {
		stillWatching = false
	}

	if !hasOutput && stillWatching && s.counts.failed < maxResponseFailures {
		if err := answer(m); !s.needsDirect(r, err) {
			return err
		}
	}

	at, err := s.client.OpenDirect(ctx, r.By.ID)
	if err == nil {
		err = s.updateOrPost(ctx, slackapi.MessageRef{}, at, m, m)
	}
	if t := slackapi.Classify(err); t.Class == slackapi.Refused {
		s.respondToRequester(s.graceCtx, r, m) // Answer without the output. The person can get that with the run's ID.
	}

	// The requester is looking at the channel, so say there where the answer is.
	if err == nil && hasOutput && stillWatching && at.Channel != r.Origin.Channel {
		if bad := answer(s.render.Text(fmt.Sprintf(textInDirect, r.Brief()))); bad != nil {
			s.log.Warn("saying where an answer is", "run", r.ID, "error", bad)
		}
	}

	return err
}

// needsDirect reports whether a private answer has to become a direct message, after an attempt that ended with err. Response
// URLs are on another host than the Web API, so a firewall may block them permanently while the API works.
func (s *attempt) needsDirect(r runs.Run, err error) bool {
	class := slackapi.Classify(err).Class
	if r.Origin.ResponseURL == "" || class != slackapi.Unanswered && class != slackapi.Temporary {
		return class == slackapi.Refused
	}

	s.counts.failed++
	if s.counts.failed < maxResponseFailures {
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
func (s *Sender) respondToRequester(ctx context.Context, r runs.Run, m view.Message) bool {
	if !responseURLValid(r) {
		return false
	}
	err := s.client.Respond(ctx, r.Origin.ResponseURL, m)
	if err != nil {
		s.log.Warn("notifying the requester", "run", r.ID, "error", err)
	}
	return err == nil
}

// responseURLLife is how long Slack accepts answers at a response URL.
const responseURLLife = 30 * time.Minute
