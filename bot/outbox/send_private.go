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
	quickRead           = time.Minute // The requester of a read that ends within this time is probably still watching the channel.
	maxResponseFailures = 2           // After this many failures of a response URL, the answer becomes a direct message.
)

// isPrivate reports whether only its requester sees a run.
func isPrivate(r runs.Run) bool { return r.Private && r.Shared == nil }

// sendPrivate sends m, the result of a read-only command such as `status`, so that only its requester sees it. A quick result without
// separate output is shown where the requester asked. Any other result is a direct message.
func (s *attempt) sendPrivate(ctx context.Context, r runs.Run, m view.Message) error {
	if r.By.Source == runs.FromLocal { // The command line prints its own results.
		return nil
	}

	// The answer of a group of clusters may be sent while it is still growing.
	handled, err := s.sendGrowing(ctx, r, m)
	if err != nil {
		return err
	}
	if handled || !r.State.Final() { // Any other unfinished read has nothing to show.
		return nil
	}

	if r.Origin.Channel != "" {
		m = m.WithShareButton(r.ID)
	}

	hasOutput := hasSeparateOutput(r)
	isWatching := isRequesterWatching(r)
	mayAnswerInPlace := isWatching && s.counts.failed < maxResponseFailures
	if mayAnswerInPlace && !hasOutput {
		err := s.answerInPlace(r, m)
		if !s.needsDirect(r, err) {
			return err // This is nil if the answer was shown.
		}
	}

	direct, err := s.sendDirect(ctx, r.By.ID, slackapi.MessageRef{}, m)
	if slackapi.Classify(err).Class == slackapi.Refused {
		s.respondToRequester(s.graceCtx, r, m) // Answer without the output. The person can get the output with the run's ID.
	}
	if err != nil {
		return err
	}

	// The requester is watching the channel, so say there where the answer is.
	isElsewhere := direct.Channel != r.Origin.Channel
	if hasOutput && isWatching && isElsewhere {
		if err := s.answerInPlace(r, s.render.Text(fmt.Sprintf(textInDirect, r.Brief()))); err != nil {
			s.log.Warn("saying where an answer is", "run", r.ID, "error", err)
		}
	}

	return nil
}

// hasSeparateOutput reports whether a read-only command has something to show in the thread of its message. That is the table of all hosts
// of a large cluster (Sheet), or output that its report doesn't contain.
func hasSeparateOutput(r runs.Run) bool {
	if r.Verdict != nil && r.Verdict.Sheet != "" {
		return true
	}

	hasGroupAnswers := r.OnGroup() && r.Verdict != nil // If one cluster of a group failed, the others still answered.
	isAnswered := r.State == runs.Succeeded || hasGroupAnswers
	reportLacksOutput := r.Verdict == nil || !r.Verdict.Whole
	return isAnswered && r.Printed() > 0 && reportLacksOutput
}

// isRequesterWatching reports whether the requester of an ended run is probably still watching the channel where they asked, and can still
// be answered there. That needs a run that ended within quickRead, and no response URL that has expired.
func isRequesterWatching(r runs.Run) bool {
	hasExpiredURL := r.Origin.ResponseURL != "" && !responseURLValid(r)
	// An empty origin means that the run wasn't requested anywhere in Slack.
	if r.Origin == (runs.Origin{}) || hasExpiredURL {
		return false
	}
	return r.Ended.Sub(r.Asked) < quickRead
}

// answerInPlace shows m only to the requester of a run, where they asked.
func (s *attempt) answerInPlace(r runs.Run, m view.Message) error {
	if r.Origin.ResponseURL != "" {
		return s.client.Respond(s.graceCtx, r.Origin.ResponseURL, m)
	}
	// A request from a form has no response URL.
	return s.client.PostEphemeral(s.graceCtx, r.Origin.Channel, r.By.ID, m)
}

// sendDirect sends m to a user as a direct message, and returns their direct conversation. If location has a TS, m replaces the
// message there.
func (s *attempt) sendDirect(ctx context.Context, user string, location slackapi.MessageRef, m view.Message) (slackapi.MessageRef, error) {
	direct, err := s.client.OpenDirect(ctx, user)
	if err != nil {
		return slackapi.MessageRef{}, err
	}
	if err := s.updateOrPost(ctx, location, direct, m, m); err != nil {
		return slackapi.MessageRef{}, err
	}

	return direct, nil
}

// needsDirect reports whether a private answer has to become a direct message, after an attempt that ended with err. That is so if
// Slack refused the answer, or if the response URL was unreachable too often, which needsDirect counts. Response URLs are on another
// host than the Web API, so a firewall may block them permanently while the API works.
func (s *attempt) needsDirect(r runs.Run, err error) bool {
	class := slackapi.Classify(err).Class
	if class == slackapi.Refused {
		return true
	}

	isUnreachable := class == slackapi.Unanswered || class == slackapi.Temporary
	if r.Origin.ResponseURL == "" || !isUnreachable {
		return false
	}

	s.counts.failed++
	if s.counts.failed < maxResponseFailures {
		return false
	}

	s.log.Warn("a response URL doesn't work; sending a direct message", "run", r.ID, "error", err,
		"next", "check that this host reaches hooks.slack.com, or set HTTPS_PROXY for alsbot")
	return true
}

// responseURLValid reports whether a run has a response URL at which Slack still accepts answers, with a margin of one minute.
func responseURLValid(r runs.Run) bool {
	return r.Origin.ResponseURL != "" && time.Since(r.Asked) < responseURLLife-time.Minute
}

// respondToRequester sends m to a run's response URL, once, and reports whether Slack has it.
func (s *Sender) respondToRequester(ctx context.Context, r runs.Run, m view.Message) bool {
	if !responseURLValid(r) {
		return false
	}

	if err := s.client.Respond(ctx, r.Origin.ResponseURL, m); err != nil {
		s.log.Warn("notifying the requester", "run", r.ID, "error", err)
		return false
	}
	return true
}

// responseURLLife is how long Slack accepts answers at a response URL.
const responseURLLife = 30 * time.Minute
