package outbox

import (
	"cmp"
	"context"
	"strings"

	"alsbot/runs"
)

// messageKind says how the rows of one kind become messages, and how those are
// sent.
type messageKind struct {
	// send sends a message. What is to be recorded with the deletion of its rows
	// it leaves in the message. An error, unless it is Slack's refusal, means: send it again.
	send func(s *attempt, ctx context.Context, r runs.Run, a *runs.Approval) error
	// route returns the message that a row belongs to, and its queue.
	route func(ctx context.Context, s *Sender, row runs.Outgoing, known map[string]string) (key, queue string)
	// maxTexts is how many rows become one message, if each has a text of its own;
	// 0 for rows that show a state, of which any number become one.
	maxTexts int
}

// progress and digest are the kinds of messages that no row asks for.
const (
	kindProgress runs.Kind = "progress"
	kindDigest   runs.Kind = "digest" // lists many runs
)

// maxTextsPerMessage is how many texts people can read in one message.
const maxTextsPerMessage = 20

// messageKinds has a line for each kind of message.
var messageKinds = map[runs.Kind]messageKind{
	runs.TellRun:      {send: (*attempt).sendRun, route: toOwnChannel},
	runs.TellApproval: {send: (*attempt).sendApproval, route: toOwnChannel},
	runs.TellPlan:     {send: (*attempt).sendPlan, route: toOwnQueue},
	runs.TellOutput:   {send: (*attempt).sendOutput, route: toThread},
	runs.TellFile:     {send: (*attempt).sendAttachment, route: toOwnQueue}, // a node decides how long it takes
	runs.TellFollowUp: {send: (*attempt).sendFollowUp, route: toThread, maxTexts: maxTextsPerMessage},
	runs.TellNotice:   {send: (*attempt).sendEndNotice, route: toThread},
	runs.TellReminder: {send: (*attempt).sendReminder, route: toOwnChannel},
	runs.TellAlarm:    {send: (*attempt).sendAlarm, route: toOwnQueue},
	runs.TellChannel:  {send: (*attempt).sendChannelNews, route: toClusterChannel, maxTexts: maxTextsPerMessage},
	kindProgress:      {send: (*attempt).showProgress},
	kindDigest:        {send: (*attempt).sendDigest},
}

// kindOf returns what the sender knows of a kind.
func kindOf(k runs.Kind) messageKind {
	if kind, ok := messageKinds[k]; ok {
		return kind
	}
	return messageKind{send: (*attempt).sendUnknown, route: toOwnChannel} // a later version wrote the row
}

// toOwnChannel places a message by itself in the channel that has it, or will
// have it.
func toOwnChannel(ctx context.Context, s *Sender, row runs.Outgoing, known map[string]string) (key, queue string) {
	key = string(row.Kind) + "/" + row.Run
	return key, s.queueName(ctx, key, row, known)
}

// toThread places a message into the thread of the run's message, and so behind
// it in the same queue.
func toThread(ctx context.Context, s *Sender, row runs.Outgoing, known map[string]string) (key, queue string) {
	return string(row.Kind) + "/" + row.Run, s.queueName(ctx, runKey(row.Run), row, known)
}

// toOwnQueue gives a run's message a queue of its own, so that nothing waits for it.
func toOwnQueue(_ context.Context, _ *Sender, row runs.Outgoing, _ map[string]string) (key, queue string) {
	key = string(row.Kind) + "/" + row.Run
	return key, key
}

// toClusterChannel places a message in the channel of the row's cluster.
func toClusterChannel(_ context.Context, s *Sender, row runs.Outgoing, _ map[string]string) (key, queue string) {
	channel := cmp.Or(row.Origin.Channel, s.clusterChannel(row.Cluster))
	return "say/" + row.Cluster + "/" + channel, channel
}

// queueName returns the queue of a run's message. It looks it up once while
// rows wait.
func (s *Sender) queueName(ctx context.Context, key string, row runs.Outgoing, known map[string]string) string {
	name, ok := known[key]
	if !ok {
		if name, ok = s.queueOf[key]; !ok {
			name = s.channelOf(ctx, key, row)
		}
		known[key] = name
	}
	return name
}

// sendUnknown drops a row that a later version has written.
func (s *attempt) sendUnknown(context.Context, runs.Run, *runs.Approval) error {
	s.log.Error("the outbox has a message of a kind that this version doesn't know", "kind", s.msg.kind, "row", s.msg.rows[0].Seq)
	return nil
}

// texts returns the texts of a message's rows, a line each.
func (m *message) texts() []string {
	var lines []string
	for _, row := range m.rows {
		lines = append(lines, strings.ReplaceAll(row.Text, "\n", " ")+runs.AsOf(row.At))
	}
	return lines
}
