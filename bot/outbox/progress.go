package outbox

import (
	"context"
	"maps"
	"strings"
	"time"

	"alsbot/bot/slackapi"
	"alsbot/internal/runs"
)

// markDirty records that a message is out of date. It reports whether that is news, so that a scan is needed.
func (s *Sender) markDirty(key string) bool {
	if _, known := s.dirty[key]; known {
		return false
	}
	s.dirty[key] = s.shownAt[key]
	return true
}

// showDirty starts the updates of outdated messages that are due, and returns the time until the next one is due. Progress has
// the lowest priority: it uses only idle queues, and leaves a part of the rate limit to changes of state.
func (s *Sender) showDirty(ctx context.Context, now time.Time) time.Duration {
	again := slackapi.RetryMax
	for key, last := range s.dirty {
		if wait := last.Add(progressEvery).Sub(now); wait > 0 {
			again = min(again, wait)
			continue
		}

		if s.inFlight[key] {
			again = min(again, time.Second) // The update that is being sent may be older than the new progress.
			continue
		}

		at, ok, err := s.index.find(ctx, key)
		if err != nil || !ok || at.TS == "" {
			delete(s.dirty, key) // The message isn't posted yet. It will be up to date when its row is sent.
			continue
		}

		q := s.queue(at.Channel)
		busy := q.busy || len(q.messages) > 0 || q.notBefore.After(now) || s.active >= maxActive
		if busy || s.updates.Tokens() < reservedUpdates || s.client.PausedFor(slackapi.MethodUpdate) > 0 {
			// Don't scan before the queue's next attempt: during an outage, each scan reads a long outbox.
			again = min(again, max(time.Second, q.notBefore.Sub(now)))
			continue
		}

		delete(s.dirty, key)
		maps.DeleteFunc(s.shownAt, func(_ string, at time.Time) bool { return now.Sub(at) > progressEvery })
		s.shownAt[key] = now
		_, id, _ := strings.Cut(key, "/")
		s.start(ctx, q, &message{queue: at.Channel, key: key, kind: kindProgress, run: id})
	}

	return again
}

// showProgress updates the message or the approval request of a run that hasn't ended. The end of a run is shown through a row in
// the outbox.
func (s *attempt) showProgress(ctx context.Context, r runs.Run, a *runs.Approval) error {
	if r.State.Final() {
		return nil
	}

	s.msg.hosts = len(r.Cluster.Nodes)
	at, ok, err := s.index.find(ctx, s.msg.key)
	if err != nil || !ok || at.TS == "" {
		return err
	}

	if s.msg.key == approvalKey(r.ID) {
		isOne, err := s.index.hasOneMessage(ctx, r.ID)
		if a == nil || isOne || err != nil { // One message is updated under the key of its run.
			return err
		}
		return s.update(ctx, at, s.approvalMessage(ctx, r, *a, isOne))
	}

	m, err := s.runMessage(ctx, r, a)
	if err != nil {
		return err
	}
	return s.update(ctx, at, m)
}

// slowDownProgress puts off the next update of a message that has just shown the progress of a run on very many hosts.
func (s *Sender) slowDownProgress(shown *message) {
	longer := time.Duration(shown.hosts)*progressPerHost - progressEvery
	if longer <= 0 {
		return
	}
	s.shownAt[shown.key] = time.Now().Add(longer)
	if _, waits := s.dirty[shown.key]; waits {
		s.dirty[shown.key] = s.shownAt[shown.key]
	}
}

// resync marks the messages of all unfinished runs and open requests as outdated, when alsbot starts. Slack may show a state that
// the store doesn't have. For example, after a snapshot was restored, a waiting request may show as approved and without buttons,
// and nobody could approve it.
//
// The messages are updated like progress, when their queues are idle. If alsbot stops before that, the next start does it.
func (s *Sender) resync(ctx context.Context) {
	open, err := s.engine.InProgress(ctx)
	if err != nil && ctx.Err() == nil {
		s.log.Error("reading the open runs; their messages may be out of date until the runs change", "error", err)
	}
	for _, r := range open {
		if r.State == runs.Awaiting {
			s.markDirty(approvalKey(r.ID))
		}
		s.markDirty(runKey(r.ID))
	}
}
