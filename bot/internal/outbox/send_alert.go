package outbox

import (
	"context"
	"strconv"
	"strings"

	"alsbot/bot/internal/slackapi"
	"alsbot/internal/present/alert"
	"alsbot/internal/records/problemstore"
	"alsbot/runs"
	"alsbot/store"
)

// This file posts the messages of alerts, and finds their threads.

// alertThreads has where the first message of each alert is. The key is thread/channel.
var alertThreads = store.Bucket[slackapi.MessageRef]{Name: "messages.alerts"}

// toAlertChannel routes each row of an alert as a message of its own. It waits in the queue of the runs that it may have to explain.
func toAlertChannel(_ context.Context, s *Sender, row runs.Outgoing, _ map[string]string) (key, queue string) {
	return string(row.Kind) + "/" + strconv.FormatUint(row.Seq, 10), s.clusterChannel(row.Cluster)
}

// alertThread returns the first message of an alert in a channel. It has no TS if there is none.
func (x messageIndex) alertThread(ctx context.Context, thread, channel string) (at slackapi.MessageRef, err error) {
	err = x.st.View(ctx, func(tx store.Tx) (err error) {
		at, _, err = alertThreads.Get(tx, thread+"/"+channel)
		return err
	})
	return at, err
}

// sendAlert posts a message in its alert's thread. If the thread has no message yet, this one opens it.
func (s *attempt) sendAlert(ctx context.Context, _ runs.Run, _ *runs.Approval) error {
	row, channel := s.msg.rows[0], s.msg.queue
	said, err := alert.MessageIn(row)
	if err != nil || channel == "" {
		s.log.Warn("an alert can't be posted", "cluster", row.Cluster, "text", row.Text, "error", err)
		return nil
	}
	first, err := s.index.alertThread(ctx, said.Thread, channel)
	if err != nil {
		return err
	}
	m := s.render.Alert(said, row.Cluster, runs.AsOf(row.At))
	m.Broadcast = first.TS != "" && (said.IsLoud || said.Opens)
	at, err := s.post(ctx, slackapi.MessageRef{Channel: channel, TS: first.TS}, m)
	if first.TS != "" && slackapi.Classify(err).Class == slackapi.Refused { // Somebody may have deleted the first message.
		first, m.Broadcast = slackapi.MessageRef{}, false
		at, err = s.post(ctx, slackapi.MessageRef{Channel: channel}, m)
	}
	if err == nil && first.TS == "" {
		s.msg.inTx = func(tx store.Tx) error { return alertThreads.Put(tx, said.Thread+"/"+channel, at) }
	}
	return err
}

// hushOf says why people hear little of a run. If the store can't be read, they hear of it as usual.
func (x messageIndex) hushOf(ctx context.Context, r runs.Run) (h problemstore.Hush, isHushed bool) {
	err := x.st.View(ctx, func(tx store.Tx) (err error) {
		h, isHushed, err = alert.HushOf(tx, r)
		return err
	})
	return h, isHushed && err == nil
}

// sweepAlerts forgets the threads of the alerts that are no longer in the store.
func sweepAlerts(tx store.Tx) error {
	inUse := map[string]bool{}
	if err := problemstore.AlertsBucket.Scan(tx, store.Range{}, func(_ string, a problemstore.Alert) bool {
		inUse[a.Thread] = true
		return true
	}); err != nil {
		return err
	}
	return alertThreads.DeleteFunc(tx, store.Range{}, sweepPage, func(key string, _ slackapi.MessageRef) bool {
		thread, _, _ := strings.Cut(key, "/")
		return !inUse[thread]
	})
}
