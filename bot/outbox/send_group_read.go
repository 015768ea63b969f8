package outbox

import (
	"context"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/present/groupresult"
	"alsbot/internal/runs"
)

// textContinuesInDirect stands below the first rows of a group's answer, where the person asked.
const textContinuesInDirect = "This message doesn't change. The answer is completed in a direct message from alsbot."

// sendGrowing sends a private answer that grows, as when `status` on a group gets the answers of its clusters one by one. Slack can't
// update a message that only one person in a channel sees. So the answer is a direct message, and the person also gets its first rows
// where they asked. handled is false for a run on no group, and for a complete answer that has no message yet. The caller sends those.
func (s *attempt) sendGrowing(ctx context.Context, r runs.Run, m view.Message) (handled bool, err error) {
	location, _, err := s.index.find(ctx, s.msg.key)
	if err != nil {
		return true, err
	}

	isFirstMessage := location.TS == ""
	isCompleteAtOnce := r.State.Final() && isFirstMessage
	if !groupresult.Covers(r) || isCompleteAtOnce {
		return false, nil
	}

	if r.State.Final() && r.Origin.Channel != "" {
		m = m.WithShareButton(r.ID)
	}

	direct, err := s.sendDirect(ctx, r.By.ID, location, m)
	if slackapi.Classify(err).Class == slackapi.Refused {
		s.showFirstRows(r, m) // The complete answer will also follow where the person asked.
	}
	if err != nil {
		return true, err
	}

	if isFirstMessage && direct.Channel != r.Origin.Channel {
		s.showFirstRows(r, m.WithNote(textContinuesInDirect))
	}
	return true, nil
}

// showFirstRows shows m, the answers that a group's clusters have given so far, only to the requester, where they asked. It tries the
// command's response URL, and then a private message in the channel. It only logs errors.
func (s *attempt) showFirstRows(r runs.Run, m view.Message) {
	responded := s.respondToRequester(s.graceCtx, r, m)
	if responded || r.Origin.Channel == "" {
		return
	}

	if err := s.client.PostEphemeral(s.graceCtx, r.Origin.Channel, r.By.ID, m); err != nil {
		s.log.Warn("showing the first rows of an answer", "run", r.ID, "error", err)
	}
}
