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

// alertThreads has where the messages of the alerts are. The key is message/channel. A thread has the ID of its first message.
var alertThreads = store.Bucket[slackapi.MessageRef]{Name: "messages.alerts"}

// toAlertChannel routes each row of an alert as a message of its own, except that the edits of one message are merged. It waits in the
// queue of the runs that it may have to explain.
func toAlertChannel(_ context.Context, s *Sender, row runs.Outgoing, _ map[string]string) (key, queue string) {
	if m, err := alert.MessageIn(row); err == nil && m.IsEdit {
		return string(row.Kind) + "/" + m.ID + "/" + row.Cluster, s.clusterChannel(row.Cluster)
	}
	return string(row.Kind) + "/" + strconv.FormatUint(row.Seq, 10), s.clusterChannel(row.Cluster)
}

// alertThread returns a message of an alert in a channel. It has no TS if there is none.
func (x messageIndex) alertThread(ctx context.Context, thread, channel string) (at slackapi.MessageRef, err error) {
	err = x.st.View(ctx, func(tx store.Tx) (err error) {
		at, _, err = alertThreads.Get(tx, thread+"/"+channel)
		return err
	})
	return at, err
}

// sendAlert posts a message in its alert's thread. If the thread has no message yet, this one opens it.
func (s *attempt) sendAlert(ctx context.Context, _ runs.Run, _ *runs.Approval) error {
	row, channel := s.msg.rows[len(s.msg.rows)-1], s.msg.queue
	said, err := alert.MessageIn(row)
	if err != nil || channel == "" {
		s.log.Warn("an alert can't be posted", "cluster", row.Cluster, "text", row.Text, "error", err)
		return nil
	}
	if said.IsEdit {
		return s.editAlert(ctx, said, row.Cluster, channel)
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
	if err != nil {
		return err
	}

	s.msg.inTx = func(tx store.Tx) error {
		if said.ID != "" {
			if err := alertThreads.Put(tx, said.ID+"/"+channel, at); err != nil {
				return err
			}
		}
		if first.TS != "" {
			return nil
		}
		return alertThreads.Put(tx, said.Thread+"/"+channel, at)
	}
	return nil
}

// editAlert changes a message that has been posted. One that Slack has refused, or that somebody has deleted, stays away.
func (s *attempt) editAlert(ctx context.Context, said alert.Message, cluster, channel string) error {
	at, err := s.index.alertThread(ctx, said.ID, channel)
	if err != nil || at.TS == "" {
		return err
	}

	const noRun, isOnTime = "", ""
	err = s.updateAs(ctx, noRun, at, s.render.Alert(said, cluster, isOnTime))
	if slackapi.Classify(err).Class == slackapi.Refused {
		s.log.Info("an alert can't be edited", "cluster", cluster, "error", err)
		return nil
	}
	return err
}

// suppressionOf says why people hear little of a run. If the store can't be read, they hear of it as usual.
func (x messageIndex) suppressionOf(ctx context.Context, r runs.Run) (h problemstore.Suppression, isSuppressed bool) {
	err := x.st.View(ctx, func(tx store.Tx) (err error) {
		h, isSuppressed, err = alert.SuppressionOf(tx, r)
		return err
	})
	return h, isSuppressed && err == nil
}

// sweepAlerts forgets the threads of the alerts that are no longer in the store.
func sweepAlerts(tx store.Tx) error {
	inUse := map[string]bool{}
	if err := problemstore.AlertsBucket.Scan(tx, store.Range{}, func(_ string, a problemstore.Alert) bool {
		inUse[a.Thread], inUse[a.ID] = true, true
		return true
	}); err != nil {
		return err
	}

	return alertThreads.DeleteFunc(tx, store.Range{}, sweepPage, func(key string, _ slackapi.MessageRef) bool {
		message, _, _ := strings.Cut(key, "/")
		id, _, _ := strings.Cut(message, "#")
		return !inUse[id]
	})
}
