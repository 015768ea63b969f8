package notify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// queue sends the waiting notifications of one target. Its retry state is only in memory, so after a restart everything is tried at
// once.
type queue struct {
	target
	retries   map[uint64]retryState // retries contains the failed notifications, by sequence number.
	restUntil time.Time             // Nothing is sent to the target before restUntil.
}

// retryState says when a notification is sent again.
type retryState struct {
	pause    time.Duration
	at       time.Time
	notified bool // notified is true once the channel knows of the failure.
}

const (
	restFactor = 10        // After a failure that is no refusal, other notifications wait at most restFactor × retryFirst.
	maxRest    = time.Hour // A target can ask for a pause of at most this long.
)

// serve sends a target's notifications, the oldest first, until ctx ends. A notification that the target
// refuses doesn't delay the others, unless the target needs them in order.
func (nf *Notifier) serve(ctx context.Context, q *queue) {
	changed := runs.NotificationsChanged(ctx, nf.Store)
	for {
		n, due, err := nf.next(ctx, q)
		if ctx.Err() != nil {
			return
		}

		if err != nil {
			nf.Log.Error("reading the notifications", "target", q.name, "error", err)
			due = time.Now().Add(nf.timing.retryFirst)
		}

		var wake <-chan time.Time // Without a waiting notification, it stays nil, and only a change wakes the loop.
		if !due.IsZero() {
			wait := time.Until(due)
			if wait <= 0 && err == nil {
				nf.handle(ctx, q, n)
				continue
			}
			wake = time.After(wait)
		}

		select {
		case <-wake:
		case _, open := <-changed:
			if !open {
				return
			}
		}
	}
}

// next returns the oldest notification of a queue that is due. If none is, it returns the notification that will be due first, and when.
// due is zero if the queue is empty. For a target that needs its notifications in order, only the oldest counts.
func (nf *Notifier) next(ctx context.Context, q *queue) (n runs.Notification, due time.Time, err error) {
	now := time.Now()
	err = nf.Store.View(ctx, func(tx store.Tx) error {
		n, due = runs.Notification{}, time.Time{}
		return runs.EachNotification(tx, q.name, func(row runs.Notification) (goOn bool) {
			rowDue := slices.MaxFunc([]time.Time{now, q.restUntil, q.retries[row.Seq].at}, time.Time.Compare)
			if due.IsZero() || rowDue.Before(due) {
				n, due = row, rowDue
			}
			// The search goes on only while nothing is due.
			return rowDue.After(now) && !q.inOrder
		})
	})

	return n, due, err
}

// handle makes one attempt to send a notification. After a failure, it plans the retry, and warns the channel once if the notification
// has been waiting for long.
func (nf *Notifier) handle(ctx context.Context, q *queue, n runs.Notification) {
	retry := q.retries[n.Seq]
	sendErr := nf.send(ctx, q, n, retry.notified)
	if ctx.Err() != nil {
		return
	}
	if sendErr == nil {
		delete(q.retries, n.Seq)
		return
	}

	retry.pause = min(max(2*retry.pause, nf.timing.retryFirst), maxRetryPause)
	retry.at = time.Now().Add(retry.pause)

	// A refusal concerns only this message. Any other failure concerns the target, so its whole queue rests.
	if _, isRefused := errors.AsType[refusedError](sendErr); !isRefused {
		rest := min(retry.pause, restFactor*nf.timing.retryFirst)
		if busy, isBusy := errors.AsType[busyError](sendErr); isBusy {
			rest = max(rest, busy.after)
		}
		q.restUntil = time.Now().Add(rest)
	}

	nf.Log.Warn("a notification was not sent, trying again", "target", q.name, "in", retry.pause, "error", sendErr)
	needsWarning := !retry.notified && time.Since(n.At) > nf.timing.warnAfter
	if needsWarning && !nf.Away() {
		why := sendErr.Error() + ". alsbot keeps trying for a day"
		err := nf.Store.Update(ctx, func(tx store.Tx) error { return nf.postMissed(tx, n, why) })
		retry.notified = err == nil // After an error, the next failure tries the warning again.
	}

	q.retries[n.Seq] = retry
}

// send sends a notification and deletes it. It gives up on a notification that is too old, or that the target will never accept. An error
// means that it has to be tried again. channelKnows is true if the channel was already warned that the notification is stuck.
func (nf *Notifier) send(ctx context.Context, q *queue, n runs.Notification, channelKnows bool) error {
	// A mail target only hands its notifications to the queues of its addresses.
	if len(q.recipients) > 0 {
		return nf.Store.Update(ctx, func(tx store.Tx) error { return passOn(tx, n, q.recipients) })
	}

	if time.Since(n.At) > giveUpAfter {
		return nf.giveUp(ctx, n, "it couldn't be sent for a day", !channelKnows)
	}
	if n.Signal == runs.SignalSuccess && nf.isOutdatedPing(n) {
		const notifyChannel = false
		return nf.giveUp(ctx, n, "the next scheduled time has come, and the monitor would count this ping for it", notifyChannel)
	}

	sendCtx, cancel := context.WithTimeout(ctx, nf.timing.sendLimit)
	defer cancel()

	if err := q.send(sendCtx, nf.shown(n)); err != nil {
		// A monitor gets its pings in order, so retrying a ping that it refused would hold up all later pings.
		refusal, isRefused := errors.AsType[refusedError](err)
		isHopeless := refusal.final || q.inOrder
		if isRefused && isHopeless {
			return nf.giveUp(ctx, n, refusal.Error(), !channelKnows)
		}
		if sendCtx.Err() != nil {
			return fmt.Errorf("there was no answer within %s", nf.timing.sendLimit)
		}
		return err
	}

	for seq, retry := range q.retries { // The target works again, so the other notifications needn't wait.
		retry.at = time.Time{}
		q.retries[seq] = retry
	}

	// The notification was sent, so that is recorded even if alsbot is stopping.
	return nf.Store.Update(context.WithoutCancel(ctx), func(tx store.Tx) error {
		if err := runs.Notified(tx, n); err != nil {
			return err
		}
		return nf.postReached(tx, n)
	})
}

// passOn replaces the notification for a mail target with one in the queue of each of its addresses.
func passOn(tx store.Tx, n runs.Notification, recipients []target) error {
	if err := runs.Notified(tx, n); err != nil {
		return err
	}

	for _, recipient := range recipients {
		if err := runs.Notify(tx, n, recipient.name); err != nil {
			return err
		}
	}
	return nil
}

// giveUp deletes an unsent notification, and records that in the audit log. With notifyChannel, it also reports it in the channel,
// because nobody else would notice a dead monitor or webhook.
func (nf *Notifier) giveUp(ctx context.Context, n runs.Notification, why string, notifyChannel bool) error {
	nf.Log.Error("gave up on a notification", "target", n.To, "run", n.Run, "why", why, "text", nf.Clean(n.Text))
	return nf.Store.Update(ctx, func(tx store.Tx) error {
		if notifyChannel {
			if err := nf.postMissed(tx, n, why); err != nil {
				return err
			}
		}
		if err := runs.Notified(tx, n); err != nil {
			return err
		}

		return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: "not notified", Run: n.Run, Cluster: n.Cluster,
			Detail: fmt.Sprintf("%s: %s", n.To, why)})
	})
}
