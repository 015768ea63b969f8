package outbox

import (
	"context"
	"slices"
	"time"

	"alsbot/bot/slackapi"
	"alsbot/internal/runs"
)

// After an outage, many runs may have ended without a message, and Slack accepts only one message a second in a channel. The
// sender then lists the ended runs in one message, a digest, so that the channel is up to date within a minute.

const (
	digestFrom = 15          // A digest needs this many waiting messages in a queue.
	digestAge  = time.Minute // The first message must have waited this long.
	digestRuns = 40          // A digest lists at most this many runs.
	digestMin  = 5           // Fewer runs than this are sent one by one.
)

// nextMessage returns what the queue sends next. Approval requests come first. Otherwise it is the oldest message or, after an
// outage, a digest.
func (q *channelQueue) nextMessage(now time.Time) *message {
	if i := slices.IndexFunc(q.messages, func(m *message) bool { return m.kind == runs.PostApproval }); i >= 0 {
		return q.messages[i]
	}
	head := q.messages[0]
	if len(q.messages) < digestFrom || now.Sub(head.rows[0].At) < digestAge || head.kind != runs.PostRun || q.notDigested == head.key {
		return head
	}
	return &message{queue: head.queue, key: string(kindDigest), kind: kindDigest, rows: head.rows, candidates: q.messages}
}

// sendDigest lists the runs in the queue that have ended and have no message
// yet. If there are too few, the first message is sent by itself.
func (s *attempt) sendDigest(ctx context.Context, _ runs.Run, _ *runs.Approval) error {
	var ended []runs.Run
	digested := make(map[string]bool)
	for _, other := range s.msg.candidates {
		if other.kind != runs.PostRun || len(ended) == digestRuns {
			continue
		}

		r, ok, err := s.digestible(ctx, other)
		if err != nil {
			return err
		}

		if ok {
			ended = append(ended, r)
			digested[r.ID] = true
		}
	}

	if len(ended) < digestMin {
		s.q.notDigested = s.msg.candidates[0].key
		s.msg.rows = nil
		return nil // The next scan sends the first message by itself.
	}

	_, err := s.post(ctx, slackapi.MessageRef{Channel: s.msg.queue}, s.render.Digest(ended))
	if t := slackapi.Classify(err); t.Class == slackapi.Refused {
		s.q.notDigested = s.msg.candidates[0].key
		s.msg.rows = nil
		return nil
	}
	if err != nil {
		return err
	}

	s.msg.rows = nil
	for _, other := range s.msg.candidates {
		if digested[other.run] && (other.kind == runs.PostRun || other.kind == runs.PostOutput) {
			s.msg.rows = append(s.msg.rows, other.rows...)
		}
	}

	return nil
}

// digestible returns the run of a message, and reports whether a digest may list it. The run must have ended, have no message in
// Slack yet, and belong into the channel itself.
func (s *Sender) digestible(ctx context.Context, msg *message) (runs.Run, bool, error) {
	r, a, err := s.engine.Load(ctx, msg.run)
	if isUnknownRun(err) {
		return r, false, nil
	}

	belongsInThread := r.Origin.Thread != "" || r.After != ""
	hasRequestToClose := a != nil && a.State == runs.ApprovalGiven
	if err != nil || !r.State.Final() || hasRequestToClose || belongsInThread || isPrivate(r) || s.postsOnlyChanges(r) {
		return r, false, err
	}

	at, _, err := s.index.find(ctx, msg.key)
	return r, at.TS == "", err
}
