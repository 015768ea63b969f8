package outbox

import (
	"context"
	"maps"
	"strings"
	"time"

	"alsbot/bot/internal/slackapi"
	"alsbot/runs"
)

// markDirty records that a message has news, and reports whether to scan at
// once.
func (s *Sender) markDirty(key string) bool {
	if _, known := s.dirty[key]; known {
		return false
	}
	s.dirty[key] = s.shownAt[key]
	return true
}

// showDirty starts to show the news of messages that are due, and returns when
// the next one is. Progress uses idle queues only, leaves part of the update
// budget to changes of state, and skips what it could not show in time.
func (s *Sender) showDirty(ctx context.Context, now time.Time) time.Duration {
	again := slackapi.RetryMax
	for key, last := range s.dirty {
		if wait := last.Add(progressEvery).Sub(now); wait > 0 {
			again = min(again, wait)
			continue
		}
		if s.inFlight[key] {
			again = min(again, time.Second) // what is being sent may be older than the news
			continue
		}
		at, ok, err := s.index.find(ctx, key)
		if err != nil || !ok || at.TS == "" {
			delete(s.dirty, key) // its message will come from the outbox and be up to date
			continue
		}
		q := s.queue(at.Channel)
		busy := q.busy || len(q.messages) > 0 || q.notBefore.After(now) || s.active >= maxActive
		if busy || s.updates.Tokens() < reservedUpdates || s.client.PausedFor(slackapi.MethodUpdate) > 0 {
			again = min(again, max(time.Second, q.notBefore.Sub(now))) // In an outage, each scan reads a long outbox.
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

// showProgress updates the message of a run that has not ended, or its approval
// request. A run that has ended has a row in the outbox, which shows it.
func (s *attempt) showProgress(ctx context.Context, r runs.Run, a *runs.Approval) error {
	if r.State.Final() {
		return nil
	}
	at, ok, err := s.index.find(ctx, s.msg.key)
	if err != nil || !ok || at.TS == "" {
		return err
	}
	if s.msg.key == approvalKey(r.ID) {
		if a == nil {
			return nil
		}
		return s.update(ctx, at, s.approvalMessage(r, *a))
	}
	m, err := s.runMessage(ctx, r, a)
	if err != nil {
		return err
	}
	return s.update(ctx, at, m)
}

// resync marks, at the start, the messages to show again as they are: approval
// requests that are open, and runs that have not ended. Slack may show what
// this store doesn't know. After a restored snapshot, a request that waits
// again may show as approved in Slack, without buttons, and no one could
// approve it.
//
// The messages are shown as progress is: one chat.update each, where nothing
// else is to be sent. If alsbot stops before that, the next start does it.
func (s *Sender) resync(ctx context.Context) {
	open, err := s.engine.UnderWay(ctx)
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
