package outbox

import (
	"context"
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

// nextMessage returns what a channel's queue sends next. Approval requests come first. Otherwise it is the oldest message. If many messages
// have waited long, as after an outage, it is a digest: one message that lists many ended runs.
func (q *channelQueue) nextMessage(now time.Time) *message {
	for _, msg := range q.messages {
		if msg.kind == runs.PostApproval {
			return msg
		}
	}

	oldest := q.messages[0]
	isBacklog := len(q.messages) >= digestFrom && now.Sub(oldest.rows[0].At) >= digestAge
	// notDigested is the message at which the last attempt at a digest was given up.
	mayStartDigest := oldest.kind == runs.PostRun && oldest.key != q.notDigested
	if !isBacklog || !mayStartDigest {
		return oldest
	}

	return &message{queue: oldest.queue, key: string(kindDigest), kind: kindDigest, rows: oldest.rows, candidates: q.messages}
}

// sendDigest posts one list of the runs in the queue that ended and have no message yet, so that a channel catches up after an outage.
// If there are too few, or Slack refuses the list, the next scan of the outbox sends the first message by itself.
func (s *attempt) sendDigest(ctx context.Context, _ runs.Run, _ *runs.Approval) error {
	var ended []runs.Run
	isListed := make(map[string]bool)
	for _, candidate := range s.msg.candidates {
		if len(ended) == digestRuns {
			break
		}
		if candidate.kind != runs.PostRun {
			continue
		}

		r, ok, err := s.digestible(ctx, candidate)
		if err != nil {
			return err
		}
		if ok {
			ended = append(ended, r)
			isListed[r.ID] = true
		}
	}

	if len(ended) < digestMin {
		s.abandonDigest()
		return nil
	}

	_, err := s.post(ctx, slackapi.MessageRef{Channel: s.msg.queue}, s.render.Digest(ended))
	if slackapi.Classify(err).Class == slackapi.Refused {
		s.abandonDigest()
		return nil
	}
	if err != nil {
		return err
	}

	// The digest replaces the messages and the output of the listed runs, so their rows are deleted.
	s.msg.rows = nil
	for _, candidate := range s.msg.candidates {
		isReplacedKind := candidate.kind == runs.PostRun || candidate.kind == runs.PostOutput
		if isListed[candidate.run] && isReplacedKind {
			s.msg.rows = append(s.msg.rows, candidate.rows...)
		}
	}

	return nil
}

// abandonDigest gives up a digest without deleting any row. The queue then sends its first message by itself.
func (s *attempt) abandonDigest() {
	s.q.notDigested = s.msg.candidates[0].key
	s.msg.rows = nil
}

// digestible returns the run of a waiting message, and reports whether a digest may list it. A digest is one message that replaces those
// of many runs after an outage. The run must have ended, have no message in Slack yet, and belong in the channel itself.
func (s *Sender) digestible(ctx context.Context, msg *message) (runs.Run, bool, error) {
	r, a, err := s.engine.Load(ctx, msg.run)
	if isUnknownRun(err) {
		return r, false, nil
	}
	if err != nil {
		return r, false, err
	}

	// Only sending the run's own message makes its approval request show the outcome.
	hasRequestToClose := a != nil && a.State == runs.ApprovalGiven
	if !r.State.Final() || hasRequestToClose {
		return r, false, nil
	}

	// After is the run that triggered this run, in whose thread it belongs.
	belongsInThread := r.Origin.Thread != "" || r.After != ""
	belongsInChannel := !belongsInThread && !isPrivate(r)
	if !belongsInChannel || s.postsOnlyChanges(r) {
		return r, false, nil
	}

	location, _, err := s.index.find(ctx, msg.key)
	if err != nil {
		return r, false, err
	}
	return r, location.TS == "", nil
}
