package bot

import (
	"context"
	"slices"
	"strings"

	"alsbot/runs"
)

// An edit of a message notifies no one. Whoever should know gets a short reply in
// the message's thread that mentions them. It also stands in the channel where
// something went wrong.

// sendMention tells a run's requester of its end, and a channel that a schedule
// works again.
func (s *attempt) sendMention(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	at, err := s.threadOf(ctx, r)
	if err != nil || at.TS == "" {
		return err // the requester was told in another way
	}
	m := s.render.mentionMessage(r, s.msg.rows[0].At)
	m.broadcast = r.Origin.Thread == "" && (r.State != runs.Succeeded || r.Series != "")
	_, err = s.post(ctx, at, m)
	return err
}

// sendReminder mentions those who can approve a request that is still open.
func (s *attempt) sendReminder(ctx context.Context, r runs.Run, a *runs.Approval) error {
	if a == nil || !openRequest(r, *a) {
		return nil
	}
	at, _, err := s.index.find(ctx, approvalKey(r.ID))
	if err != nil || at.TS == "" {
		return err
	}
	m := s.render.reminderMessage(r, *a, s.approvers(r))
	m.broadcast = true
	_, err = s.post(ctx, at, m)
	return err
}

// sendAlarm mentions the requester and the approvers of a run, in the first of their channels that takes it.
func (s *attempt) sendAlarm(ctx context.Context, r runs.Run, _ *runs.Approval) (err error) {
	m := s.render.alarmMessage(r, s.msg.texts()[0], s.approvers(r))
	c, _ := s.cfg.Cluster(r.Request.Cluster)
	for _, channel := range slices.DeleteFunc([]string{c.Approvals, c.Channel, r.Origin.Channel}, func(id string) bool { return id == "" }) {
		if _, err = s.post(ctx, messageRef{Channel: channel}, m); classify(err).fate != refused {
			break
		}
	}
	return err
}

// sendFollowUp says in a run's thread what was seen after the run's end: a role
// that has fallen, for example. If the run has no message, it says so in the
// channel that would have it: nobody looks into a thread that isn't there.
func (s *attempt) sendFollowUp(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	at, err := s.threadOf(ctx, r)
	if err != nil {
		return err
	}
	m := s.render.followUpMessage(r, strings.Join(s.msg.texts(), "\n"))
	switch {
	case at.TS == "" && isPrivate(r):
		switch at, err = s.directTo(ctx, r); {
		case err == nil:
		case classify(err).fate != refused:
			return err
		case r.By.Source == runs.FromLocal && r.Verdict != nil && r.Verdict.File != nil:
			// The update says where a file with passwords was left, and nothing of its content. Somebody has to delete that file.
			at.Channel, _ = s.runDestination(ctx, r)
		default:
			s.respondToRequester(s.long, r, m)
			return nil
		}
	case at.TS == "":
		at.Channel, _ = s.runDestination(ctx, r)
	}
	if at.Channel == "" {
		s.log.Warn("there is no channel for an update about a finished run", "run", r.ID, "text", m.text)
		return nil
	}
	_, err = s.post(ctx, at, m)
	if t := classify(err); t.fate == refused {
		s.notifyRequester(s.long, r, m, t.code)
	}
	return err
}
