package outbox

import (
	"context"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/present/groupresult"
	"alsbot/internal/runs"
)

// textContinuesInDirect stands below the first rows of a group's answer, where the person has asked.
const textContinuesInDirect = "This message doesn't change. The answer is completed in a direct message from alsbot."

// sendGrowing sends the private answer of a group whose clusters don't all answer at once. Slack can't update a message that only
// one person in a channel sees. So the answer is a direct message, and the person also gets its first rows where they asked.
// It reports false if the answer is complete and has no message yet, which makes it an ordinary private answer.
func (s *attempt) sendGrowing(ctx context.Context, r runs.Run, m view.Message) (handled bool, err error) {
	at, _, err := s.index.find(ctx, s.msg.key)
	if err != nil {
		return true, err
	}
	if !groupresult.Covers(r) || (r.State.Final() && at.TS == "") {
		return false, nil
	}

	if r.State.Final() && r.Origin.Channel != "" {
		m = m.WithShareButton(r.ID)
	}

	direct, err := s.client.OpenDirect(ctx, r.By.ID)
	if err == nil {
		err = s.updateOrPost(ctx, at, direct, m, m)
	}

	switch {
	case slackapi.Classify(err).Class == slackapi.Refused: // The complete answer will follow where the person has asked.
	case err == nil && at.TS == "" && direct.Channel != r.Origin.Channel:
		m = m.WithNote(textContinuesInDirect)
	default:
		return true, err
	}

	if !s.respondToRequester(s.graceCtx, r, m) && r.Origin.Channel != "" {
		if bad := s.client.PostEphemeral(s.graceCtx, r.Origin.Channel, r.By.ID, m); bad != nil {
			s.log.Warn("showing the first rows of an answer", "run", r.ID, "error", bad)
		}
	}

	return true, err
}
