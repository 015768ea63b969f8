package notify

import (
	"context"
	"errors"
	"fmt"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// queue sends the waiting notifications of one target. Its retry state is only in memory, so after a restart everything is tried at
// once.
type queue struct {
	target
	tries map[uint64]try // tries has the failed notifications, by sequence number.
	rest  time.Time      // Nothing is sent to the target before rest.
}

// try says when a notification is sent again.
type try struct {
	pause    time.Duration
	at       time.Time
	notified bool // notified is true once the channel knows of the failure.
}

const (
	restTimes = 10        // After a busy answer, other notifications wait at most restTimes × retryFirst.
	restMost  = time.Hour // A target can ask for a pause of at most this long.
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

		var wake <-chan time.Time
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

// next returns the oldest notification that is due, or else the next one and when it is; a zero
// time if there is none.
func (nf *Notifier) next(ctx context.Context, q *queue) (n runs.Notification, due time.Time, err error) {
	now := time.Now()
	err = nf.Store.View(ctx, func(tx store.Tx) error {
		n, due = runs.Notification{}, time.Time{}
		return runs.EachNotification(tx, q.name, func(row runs.Notification) bool {
			at := now
			for _, later := range []time.Time{q.rest, q.tries[row.Seq].at} {
				if later.After(at) {
					at = later
				}
			}
			if due.IsZero() || at.Before(due) {
				n, due = row, at
			}
			return at.After(now) && !q.inOrder
		})
	})

	return n, due, err
}

// handle sends a notification, gives it up, or says when to try again.
func (nf *Notifier) handle(ctx context.Context, q *queue, n runs.Notification) {
	retry := q.tries[n.Seq]
	err := nf.send(ctx, q, n, retry.notified)
	if ctx.Err() != nil {
		return
	}

	if err == nil {
		delete(q.tries, n.Seq)
		return
	}

	retry.pause = min(max(2*retry.pause, nf.timing.retryFirst), retryMost)
	retry.at = time.Now().Add(retry.pause)
	if !errors.As(err, &refusedError{}) {
		rest := min(retry.pause, restTimes*nf.timing.retryFirst)
		busy := busyError{}
		if errors.As(err, &busy) {
			rest = max(rest, busy.after)
		}
		q.rest = time.Now().Add(rest)
	}

	nf.Log.Warn("a notification was not sent, trying again", "target", q.name, "in", retry.pause, "error", err)
	if !retry.notified && time.Since(n.At) > nf.timing.warnAfter && !nf.Away() {
		bad := nf.Store.Update(ctx, func(tx store.Tx) error { return nf.postMissed(tx, n, err.Error()+". alsbot keeps trying for a day") })
		retry.notified = bad == nil
	}

	q.tries[n.Seq] = retry
}

// send sends a notification and deletes it. It gives up on one that is too old, or that the
// target will never accept.
func (nf *Notifier) send(ctx context.Context, q *queue, n runs.Notification, told bool) error {
	// A target with recipients only passes the notification on to the queue of each recipient.
	if len(q.recipients) > 0 {
		return nf.Store.Update(ctx, func(tx store.Tx) error {
			err := runs.Notified(tx, n)
			for _, to := range q.recipients {
				err = errors.Join(err, runs.Notify(tx, n, to.name))
			}
			return err
		})
	}

	if time.Since(n.At) > giveUpTime {
		return nf.giveUp(ctx, n, "it couldn't be sent for a day", !told)
	}

	if n.Signal == runs.SignalSuccess && nf.outdated(n) {
		const tellChannel = false
		return nf.giveUp(ctx, n, "the next scheduled time has come, and the monitor would count this ping for it", tellChannel)
	}

	limited, cancel := context.WithTimeout(ctx, nf.timing.sendLimit)
	defer cancel()

	err := q.send(limited, nf.shown(n))
	refused := refusedError{}
	switch {
	// A monitor gets its pings in order, so retrying one that it has refused would hold up all later ones.
	case errors.As(err, &refused) && (refused.final || q.inOrder):
		return nf.giveUp(ctx, n, refused.Error(), !told)
	case err != nil && limited.Err() != nil:
		return fmt.Errorf("there was no answer within %s", nf.timing.sendLimit)
	case err != nil:
		return err
	}

	for seq, other := range q.tries { // The target works again.
		other.at = time.Time{}
		q.tries[seq] = other
	}

	return nf.Store.Update(context.WithoutCancel(ctx), func(tx store.Tx) error { return errors.Join(runs.Notified(tx, n), nf.postReached(tx, n)) })
}

// giveUp deletes an unsent notification, and records that. With tell, it also reports it in the channel, because nobody else would
// notice a dead monitor or webhook.
func (nf *Notifier) giveUp(ctx context.Context, n runs.Notification, why string, tell bool) error {
	nf.Log.Error("gave up on a notification", "target", n.To, "run", n.Run, "why", why, "text", nf.Clean(n.Text))
	return nf.Store.Update(ctx, func(tx store.Tx) (err error) {
		if tell {
			err = nf.postMissed(tx, n, why)
		}
		return errors.Join(err, runs.Notified(tx, n), auditlog.Note(tx, auditlog.Entry{
			By: runs.System, Action: "not notified", Run: n.Run, Cluster: n.Cluster, Detail: fmt.Sprintf("%s: %s", n.To, why)}))
	})
}
