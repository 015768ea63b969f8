package notify

import (
	"context"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// awayLeast is how long Slack must be unreachable before the targets are notified. Short interruptions are normal.
const awayLeast = 5 * time.Minute

// notifiedSlackOutage contains the start of an outage of Slack, at awayKey, once the targets were notified of that outage.
var notifiedSlackOutage = store.Bucket[time.Time]{Name: "slack_away"}

const awayKey = "since"

// anyCluster selects the targets of an event whatever clusters they are limited to. An outage of Slack concerns all clusters.
const anyCluster = ""

// watchSlack checks at intervals whether Slack can be reached, until ctx ends.
func (nf *Notifier) watchSlack(ctx context.Context) {
	tick := time.NewTicker(slackCheckInterval)
	defer tick.Stop()

	for {
		if err := nf.checkSlack(ctx, time.Now()); err != nil && ctx.Err() == nil {
			nf.Log.Error("noting whether Slack can be reached", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// checkSlack notifies the targets once when Slack becomes unreachable, and once when it is back. A restart of alsbot repeats
// neither.
func (nf *Notifier) checkSlack(ctx context.Context, now time.Time) error {
	isAway := nf.Away()
	if !isAway {
		nf.awaySince = time.Time{}
	} else if nf.awaySince.IsZero() {
		nf.awaySince = now
	}

	var notifiedSince time.Time
	var isOutageNotified, isTokenRefused bool
	err := nf.Store.View(ctx, func(tx store.Tx) (err error) {
		if notifiedSince, isOutageNotified, err = notifiedSlackOutage.Get(tx, awayKey); err != nil {
			return err
		}
		isTokenRefused, err = problemstore.IsTokenRefused(tx)
		return err
	})
	if err != nil {
		return err
	}

	if isTokenRefused { // The targets get the alert about the token, which names the cause.
		nf.awaySince = time.Time{}
		return nil
	}

	switch {
	case isAway == isOutageNotified: // The targets already know the present state.
		return nil
	case !isAway:
		return nf.Store.Update(ctx, func(tx store.Tx) error { return nf.notifySlackBack(tx, notifiedSince) })
	case now.Sub(nf.awaySince) < awayLeast:
		return nil
	}
	return nf.Store.Update(ctx, func(tx store.Tx) error { return nf.notifySlackAway(tx, nf.awaySince) })
}

// notifySlackAway notifies the targets that Slack has been unreachable since a time, and records that they know.
func (nf *Notifier) notifySlackAway(tx store.Tx, since time.Time) error {
	if err := notifiedSlackOutage.Put(tx, awayKey, since.UTC()); err != nil {
		return err
	}
	return nf.notifyAll(tx, "alsbot hasn't reached Slack since "+clock(since)+
		". Running commands continue; messages wait. On the alsbot host, `alsbot do` takes commands that need no approval.")
}

// notifySlackBack notifies the targets that the outage of Slack which began at a time is over, and forgets the outage.
func (nf *Notifier) notifySlackBack(tx store.Tx, since time.Time) error {
	if err := notifiedSlackOutage.Delete(tx, awayKey); err != nil {
		return err
	}
	return nf.notifyAll(tx, "alsbot can reach Slack again. The outage began at "+clock(since)+".")
}

// notifyAll queues a text for all targets that are notified of outages of Slack.
func (nf *Notifier) notifyAll(tx store.Tx, text string) error {
	return runs.Notify(tx, runs.Notification{Text: text}, nf.Config.Notified(config.OnSlackAway, anyCluster)...)
}

// clock renders a time for people.
func clock(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }
