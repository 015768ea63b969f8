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

// sendEndNotice notifies the requester that a run ended, or notifies a channel that a schedule works again.
func (s *attempt) sendEndNotice(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	thread, err := s.threadOf(ctx, r)
	if err != nil {
		return err
	}
	if thread.TS == "" {
		return nil // The run has no message, so the requester was notified privately.
	}

	// A failure also appears in the channel, and so does the first success after a schedule's failures. That isn't needed if the run is
	// suppressed, for example because people already know why it failed.
	followsFailures := r.Series != ""
	concernsChannel := r.State != runs.Succeeded || followsFailures
	wasRequestedInThread := r.Origin.Thread != ""
	_, isSuppressed := s.index.suppressionOf(ctx, r)

	m := s.render.EndNotice(r, runs.AsOf(s.msg.rows[0].At))
	m.Broadcast = concernsChannel && !wasRequestedInThread && !isSuppressed
	_, err = s.post(ctx, thread, m)
	return err
}

// sendReminder mentions those who can approve a request that is still open, in the request's thread and in its channel.
func (s *attempt) sendReminder(ctx context.Context, r runs.Run, a *runs.Approval) error {
	if a == nil || !view.IsOpenRequest(r, *a) {
		return nil
	}

	request, _, err := s.index.find(ctx, approvalKey(r.ID))
	if err != nil {
		return err
	}
	if request.TS == "" {
		return nil
	}

	m := s.render.Reminder(r, *a, s.approvers(r))
	m.Broadcast = true
	_, err = s.post(ctx, request, m)
	return err
}

// sendAlarm posts an urgent text about a run, and mentions its requester and its approvers. It uses the first channel for approvals that
// accepts the message. If all channels refuse the message, it returns the last refusal.
func (s *attempt) sendAlarm(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	if r.IsSequence() { // The alarm of a change on a group is about one of its clusters.
		r.Request.Cluster = s.msg.rows[0].Cluster
	}
	m := s.render.Alarm(r, s.msg.texts()[0], s.approvers(r))

	var lastRefusal error
	for _, channel := range s.approvalChannels(r) {
		_, err := s.post(ctx, slackapi.MessageRef{Channel: channel}, m)
		if slackapi.Classify(err).Class != slackapi.Refused {
			return err // This is nil if the message was posted.
		}
		lastRefusal = err
	}

	return lastRefusal
}

// sendFollowUp reports in a run's thread what happened after the run's end, such as a role that stopped. If the run has no message,
// the report goes to the channel itself, or to the requester if the run is private.
func (s *attempt) sendFollowUp(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	destination, err := s.threadOf(ctx, r)
	if err != nil {
		return err
	}

	m := s.render.FollowUp(r, strings.Join(s.msg.texts(), "\n"))
	// The run has no message, so there is no thread.
	if destination.TS == "" {
		if isPrivate(r) {
			return s.sendPrivateFollowUp(ctx, r, m)
		}
		destination.Channel, _ = s.runDestination(ctx, r)
	}

	return s.postFollowUp(ctx, r, destination, m)
}

// sendPrivateFollowUp sends m, a later report about a run that only its requester sees, by direct message. If that is impossible, it uses
// the response URL of the command.
func (s *attempt) sendPrivateFollowUp(ctx context.Context, r runs.Run, m view.Message) error {
	direct, err := s.openDirectToRequester(ctx, r)
	if err == nil {
		return s.postFollowUp(ctx, r, direct, m)
	}
	if slackapi.Classify(err).Class != slackapi.Refused {
		return err
	}

	// The run made a file that may contain passwords, and the text says only where that file was left. If a user of the command line can't
	// get the text, post it in the channel, because somebody has to delete that file.
	hasFile := r.Verdict != nil && r.Verdict.File != nil
	if hasFile && r.By.Source == runs.FromLocal {
		channel, _ := s.runDestination(ctx, r)
		return s.postFollowUp(ctx, r, slackapi.MessageRef{Channel: channel}, m)
	}

	s.respondToRequester(s.graceCtx, r, m)
	return nil
}

// postFollowUp posts m, a report of what happened after a run's end, at destination. If Slack refuses it there, the requester gets it
// privately.
func (s *attempt) postFollowUp(ctx context.Context, r runs.Run, destination slackapi.MessageRef, m view.Message) error {
	if destination.Channel == "" {
		s.log.Warn("there is no channel for an update about a finished run", "run", r.ID, "text", m.Text)
		return nil
	}

	_, err := s.post(ctx, destination, m)
	if failure := slackapi.Classify(err); failure.Class == slackapi.Refused {
		s.notifyRequester(s.graceCtx, r, m, failure.Code)
	}
	return err
}

// sendChannelTexts posts the texts that wait for a cluster's channel as one message.
func (s *attempt) sendChannelTexts(ctx context.Context, _ runs.Run, _ *runs.Approval) error {
	channel := s.msg.queue
	cluster := s.msg.rows[0].Cluster
	if channel == "" {
		s.log.Warn("no channel is configured for a cluster's message", "cluster", cluster, "text", s.msg.rows[0].Text,
			"next", "name a channel for it under clusters in the config")
		return nil
	}

	lines := s.msg.texts()
	text := strings.Join(lines, "\n")
	if len(lines) > 1 {
		text = fmt.Sprintf("@%s, %d updates:\n%s", cluster, len(lines), text)
	}

	_, err := s.post(ctx, slackapi.MessageRef{Channel: channel}, s.render.Text(text))
	if slackapi.Classify(err).Class != slackapi.Refused {
		return err // This is nil if the message was posted.
	}

	// If a schedule's own channel refuses the message, use the cluster's channel.
	fallback := s.clusterChannel(cluster)
	if fallback == "" || fallback == channel {
		return err
	}
	_, err = s.post(ctx, slackapi.MessageRef{Channel: fallback}, s.render.Text(text))
	return err
}
