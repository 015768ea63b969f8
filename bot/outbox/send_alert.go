package outbox

import (
	"context"
	"strconv"
	"strings"

	"alsbot/bot/slackapi"
	"alsbot/internal/notify/alert"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file posts the messages of alerts, and finds their threads.

// alertThreads contains the locations of the messages of alerts. The key is the message's ID, a slash and the channel. A thread has the
// ID of its first message.
var alertThreads = store.Bucket[slackapi.MessageRef]{Name: "messages.alerts"}

// toAlertChannel routes each row of an alert as a message of its own, except that the edits of one message are merged. The message
// waits in the queue of its cluster's channel, in order with the runs whose failures it may explain.
func toAlertChannel(_ context.Context, s *Sender, row runs.Outgoing, _ map[string]string) (key, queue string) {
	queue = s.clusterChannel(row.Cluster)
	if content, err := alert.MessageIn(row); err == nil && content.IsEdit {
		return string(row.Kind) + "/" + content.ID + "/" + row.Cluster, queue
	}
	return string(row.Kind) + "/" + strconv.FormatUint(row.Seq, 10), queue
}

// alertThread returns the location of an alert's message in a channel, by the ID of the message or its thread. Without one, it has no TS.
func (x messageIndex) alertThread(ctx context.Context, id, channel string) (location slackapi.MessageRef, err error) {
	err = x.st.View(ctx, func(tx store.Tx) (err error) {
		location, _, err = alertThreads.Get(tx, id+"/"+channel)
		return err
	})
	return location, err
}

// sendAlert posts a message in its alert's thread. If the thread has no message yet, this message opens it.
func (s *attempt) sendAlert(ctx context.Context, _ runs.Run, _ *runs.Approval) error {
	row := s.msg.rows[len(s.msg.rows)-1] // Of several edits, only the last matters.
	channel := s.msg.queue
	content, err := alert.MessageIn(row)
	if err != nil || channel == "" {
		s.log.Warn("an alert can't be posted", "cluster", row.Cluster, "text", row.Text, "error", err)
		return nil
	}
	if content.IsEdit {
		return s.editAlert(ctx, content, row.Cluster, channel)
	}

	thread, err := s.index.alertThread(ctx, content.Thread, channel)
	if err != nil {
		return err
	}

	isReply := thread.TS != ""
	// A reply also appears in the channel if it is marked as loud, or is meant as the alert's first message.
	mustBeSeen := content.IsLoud || content.Opens
	m := s.render.Alert(content, row.Cluster, runs.AsOf(row.At))
	m.Broadcast = isReply && mustBeSeen
	posted, err := s.post(ctx, slackapi.MessageRef{Channel: channel, TS: thread.TS}, m)
	if isReply && slackapi.Classify(err).Class == slackapi.Refused {
		// Somebody may have deleted the thread's first message. This message then opens a new thread.
		isReply = false
		m.Broadcast = false
		posted, err = s.post(ctx, slackapi.MessageRef{Channel: channel}, m)
	}
	if err != nil {
		return err
	}

	// Once the message is sent, store its location: under its own ID for later edits and, if it begins the thread, for later replies.
	s.msg.inTx = func(tx store.Tx) error {
		if content.ID != "" {
			if err := alertThreads.Put(tx, content.ID+"/"+channel, posted); err != nil {
				return err
			}
		}
		if isReply {
			return nil
		}
		return alertThreads.Put(tx, content.Thread+"/"+channel, posted)
	}
	return nil
}

// editAlert changes a posted message of an alert. If Slack refused that message, or somebody deleted it, it isn't posted again.
func (s *attempt) editAlert(ctx context.Context, content alert.Message, cluster, channel string) error {
	location, err := s.index.alertThread(ctx, content.ID, channel)
	if err != nil {
		return err
	}
	if location.TS == "" {
		return nil
	}

	const noKey = ""       // The message belongs to no run.
	const noTimestamp = "" // An edit doesn't say that it is late.
	err = s.updateWithKey(ctx, noKey, location, s.render.Alert(content, cluster, noTimestamp))
	if slackapi.Classify(err).Class == slackapi.Refused {
		s.log.Info("an alert can't be edited", "cluster", cluster, "error", err)
		return nil
	}
	return err
}

// suppressionOf returns why people needn't be notified of a run's failure, and whether there is such a reason. If the store can't be
// read, it reports false, so that people are notified as usual.
func (x messageIndex) suppressionOf(ctx context.Context, r runs.Run) (suppression problemstore.Suppression, isSuppressed bool) {
	err := x.st.View(ctx, func(tx store.Tx) (err error) {
		suppression, isSuppressed, err = alert.SuppressionOf(tx, r)
		return err
	})
	return suppression, isSuppressed && err == nil
}

// sweepAlerts cleans up the records of where the messages of alerts are in Slack. It deletes up to sweepPage of those whose alerts are no
// longer in the store.
func sweepAlerts(tx store.Tx) error {
	inUse := map[string]bool{}
	err := problemstore.AlertsBucket.Scan(tx, store.Range{}, func(_ string, stored problemstore.Alert) bool {
		inUse[stored.Thread] = true
		inUse[stored.ID] = true
		return true
	})
	if err != nil {
		return err
	}

	return alertThreads.DeleteFunc(tx, store.Range{}, sweepPage, func(key string, _ slackapi.MessageRef) bool {
		// A key is "MESSAGE/CHANNEL", and a message's ID begins with its alert's ID, up to any "#".
		messageID, _, _ := strings.Cut(key, "/")
		alertID, _, _ := strings.Cut(messageID, "#")
		return !inUse[alertID]
	})
}
