package outbox

import (
	"context"
	"maps"
	"strings"
	"time"

	"alsbot/bot/slackapi"
	"alsbot/internal/runs"
)

// markDirty records that the Slack message with a key is out of date, together with when it last showed progress. It reports whether that
// wasn't known yet, so that a scan of the outbox is needed.
func (s *Sender) markDirty(key string) bool {
	if _, isDirty := s.dirty[key]; isDirty {
		return false
	}
	s.dirty[key] = s.shownAt[key]
	return true
}

// showDirty starts the updates of Slack messages that no longer show the progress of their runs (s.dirty), at most one in progressEvery
// for each. It returns the time until the next one is due. Progress has the lowest priority: it uses only idle queues, and leaves a part
// of the rate limit to changes of state.
func (s *Sender) showDirty(ctx context.Context, now time.Time) time.Duration {
	wait := slackapi.RetryMax
	for key, lastShown := range s.dirty {
		if untilDue := lastShown.Add(progressEvery).Sub(now); untilDue > 0 {
			wait = min(wait, untilDue)
			continue
		}

		if s.inFlight[key] {
			wait = min(wait, time.Second) // The update that is being sent may be older than the new progress.
			continue
		}

		location, _, err := s.index.find(ctx, key)
		if err != nil || location.TS == "" {
			delete(s.dirty, key) // The message isn't posted yet. It will be up to date when its row is sent.
			continue
		}

		q := s.queue(location.Channel)
		if !s.mayShowProgress(q, now) {
			// Don't scan before the queue's next attempt: during an outage, each scan reads a long outbox.
			wait = min(wait, max(time.Second, q.notBefore.Sub(now)))
			continue
		}

		delete(s.dirty, key)
		maps.DeleteFunc(s.shownAt, func(_ string, at time.Time) bool { return now.Sub(at) > progressEvery })
		s.shownAt[key] = now
		_, runID, _ := strings.Cut(key, "/")
		s.start(ctx, q, &message{queue: location.Channel, key: key, kind: kindProgress, run: runID})
	}

	return wait
}

// mayShowProgress reports whether an update of progress can be sent in a queue now, without delaying any other message.
func (s *Sender) mayShowProgress(q *channelQueue, now time.Time) bool {
	isQueueIdle := !q.busy && len(q.messages) == 0 && !q.notBefore.After(now)
	if !isQueueIdle || s.active >= maxActive {
		return false
	}

	hasSpareUpdates := s.updates.Tokens() >= reservedUpdates
	isRateLimited := s.client.PausedFor(slackapi.MethodUpdate) > 0
	return hasSpareUpdates && !isRateLimited
}

// showProgress updates the message or the approval request of a run that hasn't ended. The end of a run is shown through a row in
// the outbox.
func (s *attempt) showProgress(ctx context.Context, r runs.Run, a *runs.Approval) error {
	if r.State.Final() {
		return nil
	}

	s.msg.hosts = len(r.Cluster.Nodes)
	location, _, err := s.index.find(ctx, s.msg.key)
	if err != nil {
		return err
	}
	// The message isn't posted, so there is nothing to update.
	if location.TS == "" {
		return nil
	}

	if s.msg.key == approvalKey(r.ID) {
		isShared, err := s.index.hasOneMessage(ctx, r.ID)
		if err != nil {
			return err
		}
		if a == nil || isShared { // A message that the run and its request share is updated under the run's key.
			return nil
		}
		return s.update(ctx, location, s.approvalMessage(ctx, r, *a, isShared))
	}

	m, err := s.runMessage(ctx, r, a)
	if err != nil {
		return err
	}
	return s.update(ctx, location, m)
}

// slowDownProgress delays the next update of a message that just showed the progress of a run on very many hosts. Each update reads
// the whole run, so the pause grows with the number of hosts.
func (s *Sender) slowDownProgress(shown *message) {
	extraPause := time.Duration(shown.hosts)*progressPerHost - progressEvery
	if extraPause <= 0 {
		return
	}

	s.shownAt[shown.key] = time.Now().Add(extraPause)
	if _, isDirty := s.dirty[shown.key]; isDirty {
		s.dirty[shown.key] = s.shownAt[shown.key]
	}
}

// resync marks the messages of all unfinished runs and open requests as outdated, when alsbot starts. Slack may show a state that
// the store doesn't have. For example, after a snapshot was restored, a waiting request may show as approved and without buttons,
// and nobody could approve it.
//
// The messages are updated like progress, when their queues are idle. If alsbot stops before that, the next start does it.
func (s *Sender) resync(ctx context.Context) {
	openRuns, err := s.engine.InProgress(ctx)
	if err != nil && ctx.Err() == nil {
		s.log.Error("reading the open runs; their messages may be out of date until the runs change", "error", err)
	}

	for _, r := range openRuns {
		if r.State == runs.Awaiting {
			s.markDirty(approvalKey(r.ID))
		}
		s.markDirty(runKey(r.ID))
	}
}
