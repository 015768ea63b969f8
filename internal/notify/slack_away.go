package notify

import (
	"context"
	"errors"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// awayLeast is how long Slack must be unreachable before the targets are notified. Short interruptions are normal.
const awayLeast = 5 * time.Minute

// notifiedSlackOutage holds the start of an outage of Slack, once the targets were notified of that outage.
var notifiedSlackOutage = store.Bucket[time.Time]{Name: "slack_away"}

const awayKey = "since"

// anyCluster selects the targets of an event whatever clusters they are limited to. An outage of Slack concerns all clusters.
const anyCluster = ""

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
	away := nf.Away()
	if !away {
		nf.awaySince = time.Time{}
	} else if nf.awaySince.IsZero() {
		nf.awaySince = now
	}

	var since time.Time
	var told, isRefused bool
	err := nf.Store.View(ctx, func(tx store.Tx) (err error) {
		var unread error
		since, told, err = notifiedSlackOutage.Get(tx, awayKey)
		isRefused, unread = problemstore.IsTokenRefused(tx)
		return errors.Join(err, unread)
	})
	if err != nil {
		return err
	}

	if isRefused { // The targets get the alert about the token, which names the cause.
		nf.awaySince = time.Time{}
		return nil
	}

	if away == told { // The targets already know the present state.
		return nil
	}
	if away && now.Sub(nf.awaySince) < awayLeast {
		return nil
	}

	return nf.Store.Update(ctx, func(tx store.Tx) error {
		if away {
			return errors.Join(notifiedSlackOutage.Put(tx, awayKey, nf.awaySince.UTC()), nf.notifyAll(tx, "alsbot hasn't reached Slack since "+clock(nf.awaySince)+
				". Running commands continue; messages wait. On the alsbot host, `alsbot do` takes commands that need no approval."))
		}
		return errors.Join(notifiedSlackOutage.Delete(tx, awayKey), nf.notifyAll(tx, "alsbot can reach Slack again. The outage began at "+clock(since)+"."))
	})
}

func (nf *Notifier) notifyAll(tx store.Tx, text string) error {
	return runs.Notify(tx, runs.Notification{Text: text}, nf.Config.Notified(config.OnSlackAway, anyCluster)...)
}

func clock(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }
