package outbox

import (
	"cmp"
	"context"
	"strings"

	"alsbot/internal/notify/alert"
	"alsbot/internal/runs"
)

// messageKind says how the rows of one kind become messages, and how those messages are sent.
type messageKind struct {
	// send sends a message. It sets the message's at, inTx and afterCommit to what must be recorded when the rows are deleted.
	// After any error other than a refusal by Slack, the message is sent again.
	send func(s *attempt, ctx context.Context, r runs.Run, a *runs.Approval) error
	// route returns the key of the message that a row belongs to, and the name of its queue. scanQueues collects the queues that
	// were found during the present scan, by the key of the message.
	route func(ctx context.Context, s *Sender, row runs.Outgoing, scanQueues map[string]string) (key, queue string)
	// maxTexts is how many rows are merged into one message, for kinds whose rows each have their own text. It is 0 for kinds
	// that show the present state, of which any number of rows are merged.
	maxTexts int
}

// These kinds of messages have no rows of their own in the outbox.
const (
	kindProgress runs.Kind = "progress"
	kindDigest   runs.Kind = "digest" // lists many runs
)

// maxTextsPerMessage is how many texts people can read in one message.
const maxTextsPerMessage = 20

// messageKinds contains an entry for each kind of message.
var messageKinds = map[runs.Kind]messageKind{
	runs.PostRun:      {send: (*attempt).sendRun, route: toOwnChannel},
	runs.PostApproval: {send: (*attempt).sendApproval, route: toOwnChannel},
	runs.PostPlan:     {send: (*attempt).sendPlan, route: toOwnQueue},
	runs.PostOutput:   {send: (*attempt).sendOutput, route: toThread},
	runs.PostSheet:    {send: (*attempt).sendSheet, route: toThread},
	runs.PostFile:     {send: (*attempt).sendAttachment, route: toOwnQueue}, // A slow node must not delay other messages.
	runs.PostFollowUp: {send: (*attempt).sendFollowUp, route: toThread, maxTexts: maxTextsPerMessage},
	runs.PostNotice:   {send: (*attempt).sendEndNotice, route: toThread},
	runs.PostFailure:  {send: (*attempt).sendFailure, route: toThread},
	runs.PostReminder: {send: (*attempt).sendReminder, route: toOwnChannel},
	runs.PostAlarm:    {send: (*attempt).sendAlarm, route: toOwnQueue},
	runs.PostChannel:  {send: (*attempt).sendChannelTexts, route: toClusterChannel, maxTexts: maxTextsPerMessage},
	alert.PostAlert:   {send: (*attempt).sendAlert, route: toAlertChannel},
	runs.PostChanges:  {send: (*attempt).sendChanges, route: toChangesQueue},
	kindProgress:      {send: (*attempt).showProgress},
	kindDigest:        {send: (*attempt).sendDigest},
}

// kindOf returns how the rows of a kind are sent.
func kindOf(k runs.Kind) messageKind {
	if kind, ok := messageKinds[k]; ok {
		return kind
	}
	// A later version of alsbot wrote the row.
	return messageKind{send: (*attempt).sendUnknown, route: toOwnChannel}
}

// toOwnChannel routes a message to the channel where it is posted, or will be posted.
func toOwnChannel(ctx context.Context, s *Sender, row runs.Outgoing, scanQueues map[string]string) (key, queue string) {
	key = string(row.Kind) + "/" + row.Run
	return key, s.queueName(ctx, key, row, scanQueues)
}

// toThread routes a reply to the queue of the run's message, so that it is sent after that message.
func toThread(ctx context.Context, s *Sender, row runs.Outgoing, scanQueues map[string]string) (key, queue string) {
	return string(row.Kind) + "/" + row.Run, s.queueName(ctx, runKey(row.Run), row, scanQueues)
}

// toOwnQueue gives a message a queue of its own, so that no other message waits for it.
func toOwnQueue(_ context.Context, _ *Sender, row runs.Outgoing, _ map[string]string) (key, queue string) {
	key = string(row.Kind) + "/" + row.Run
	return key, key
}

// toClusterChannel routes a message to the channel that the row names, or else to the channel of the row's cluster.
func toClusterChannel(_ context.Context, s *Sender, row runs.Outgoing, _ map[string]string) (key, queue string) {
	channel := cmp.Or(row.Origin.Channel, s.clusterChannel(row.Cluster))
	return "say/" + row.Cluster + "/" + channel, channel
}

// queueName returns the queue in which the message with a key waits to be sent, which is usually the ID of its channel. scanQueues caches
// the answers during one scan of the outbox, and s.queueOf has those of the previous scan. Both are reused, so a message stays in its
// queue for as long as its rows wait.
func (s *Sender) queueName(ctx context.Context, key string, row runs.Outgoing, scanQueues map[string]string) string {
	if name, ok := scanQueues[key]; ok {
		return name
	}

	name, ok := s.queueOf[key]
	if !ok {
		name = s.channelOf(ctx, key, row)
	}
	scanQueues[key] = name
	return name
}

// sendUnknown drops a row that a later version of alsbot wrote.
func (s *attempt) sendUnknown(context.Context, runs.Run, *runs.Approval) error {
	s.log.Error("the outbox has a message of a kind that this version doesn't know", "kind", s.msg.kind, "row", s.msg.rows[0].Seq)
	return nil
}

// texts returns one line for each row of the message. The line of a row that waited long ends with the row's time.
func (m *message) texts() []string {
	var lines []string
	for _, row := range m.rows {
		lines = append(lines, strings.ReplaceAll(row.Text, "\n", " ")+runs.AsOf(row.At))
	}
	return lines
}
