package outbox

import (
	"context"
	"fmt"
	"strings"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/runs"
)

// Slack notifies nobody when a message is edited. People who should know about a change therefore get a short reply that mentions
// them, in the message's thread. If something went wrong, the reply also appears in the channel.

// sendEndNotice tells the requester that a run has ended, or tells a channel that a schedule works again.
func (s *attempt) sendEndNotice(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	at, err := s.threadOf(ctx, r)
	if err != nil || at.TS == "" {
		return err // If the run has no message, the requester was told privately.
	}
	m := s.render.EndNotice(r, runs.AsOf(s.msg.rows[0].At))
	followsFailures := r.Series != ""
	_, isSuppressed := s.index.suppressionOf(ctx, r)
	m.Broadcast = r.Origin.Thread == "" && !isSuppressed && (r.State != runs.Succeeded || followsFailures)
	_, err = s.post(ctx, at, m)
	return err
}

// sendReminder mentions those who can approve a request that is still open.
func (s *attempt) sendReminder(ctx context.Context, r runs.Run, a *runs.Approval) error {
	if a == nil || !view.IsOpenRequest(r, *a) {
		return nil
	}

	at, _, err := s.index.find(ctx, approvalKey(r.ID))
	if err != nil || at.TS == "" {
		return err
	}

	m := s.render.Reminder(r, *a, s.approvers(r))
	m.Broadcast = true
	_, err = s.post(ctx, at, m)
	return err
}

// sendAlarm mentions the requester and the approvers of a run, in the first of their channels that accepts the message.
func (s *attempt) sendAlarm(ctx context.Context, r runs.Run, _ *runs.Approval) (err error) {
	if r.IsSequence() { // The alarm of a sequence is about one of its clusters.
		r.Request.Cluster = s.msg.rows[0].Cluster
	}
	m := s.render.Alarm(r, s.msg.texts()[0], s.approvers(r))
	for _, channel := range s.approvalChannels(r) {
		if _, err = s.post(ctx, slackapi.MessageRef{Channel: channel}, m); slackapi.Classify(err).Class != slackapi.Refused {
			break
		}
	}
	return err
}

// sendFollowUp reports in a run's thread what happened after the run's end, such as a role that has stopped. If the run has no
// message, the report goes to the channel itself.
func (s *attempt) sendFollowUp(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	at, err := s.threadOf(ctx, r)
	if err != nil {
		return err
	}

	m := s.render.FollowUp(r, strings.Join(s.msg.texts(), "\n"))
	switch {
	case at.TS == "" && isPrivate(r):
		at, err = s.directTo(ctx, r)
		switch {
		case err == nil:
		case slackapi.Classify(err).Class != slackapi.Refused:
			return err
		case r.By.Source == runs.FromLocal && r.Verdict != nil && r.Verdict.File != nil:
			// The text says where a file with passwords was left, and nothing about its content. Post it in the channel, because
			// somebody has to delete that file.
			at.Channel, _ = s.runDestination(ctx, r)
		default:
			s.respondToRequester(s.graceCtx, r, m)
			return nil
		}
	case at.TS == "":
		at.Channel, _ = s.runDestination(ctx, r)
	}

	if at.Channel == "" {
		s.log.Warn("there is no channel for an update about a finished run", "run", r.ID, "text", m.Text)
		return nil
	}

	_, err = s.post(ctx, at, m)
	if t := slackapi.Classify(err); t.Class == slackapi.Refused {
		s.notifyRequester(s.graceCtx, r, m, t.Code)
	}
	return err
}

// sendChannelTexts posts the texts that wait for a cluster's channel as one message.
func (s *attempt) sendChannelTexts(ctx context.Context, _ runs.Run, _ *runs.Approval) error {
	if s.msg.queue == "" {
		s.log.Warn("no channel is configured for a cluster's message", "cluster", s.msg.rows[0].Cluster, "text", s.msg.rows[0].Text,
			"next", "name a channel for it under clusters in the config")
		return nil
	}

	lines := s.msg.texts()
	text := strings.Join(lines, "\n")
	if n := len(lines); n > 1 {
		text = fmt.Sprintf("@%s, %d updates:\n%s", s.msg.rows[0].Cluster, n, text)
	}

	_, err := s.post(ctx, slackapi.MessageRef{Channel: s.msg.queue}, s.render.Text(text))
	// If a schedule's own channel refuses the message, use the cluster's channel.
	own := s.clusterChannel(s.msg.rows[0].Cluster)
	if slackapi.Classify(err).Class == slackapi.Refused && own != "" && own != s.msg.queue {
		_, err = s.post(ctx, slackapi.MessageRef{Channel: own}, s.render.Text(text))
	}

	return err
}
