package bot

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
	// place returns the message that a row belongs to, and its queue.
	place func(ctx context.Context, s *sender, row runs.Outgoing, known map[string]string) (key, queue string)
	// texts is how many rows become one message, if each has a text of its own;
	// 0 for rows that show a state, of which any number become one.
	texts int
}

// progress and digest are the kinds of messages that no row asks for.
const (
	progress runs.Kind = "progress"
	digest   runs.Kind = "digest" // lists many runs
)

// manyTexts is how many texts people can read in one message.
const manyTexts = 20

// messageKinds has a line for each kind of message.
var messageKinds = map[runs.Kind]messageKind{
	runs.TellRun:      {send: (*attempt).sendRun, place: inItsChannel},
	runs.TellApproval: {send: (*attempt).sendApproval, place: inItsChannel},
	runs.TellPlan:     {send: (*attempt).sendPlan, place: alone},
	runs.TellOutput:   {send: (*attempt).sendOutput, place: inThread},
	runs.TellFile:     {send: (*attempt).sendAttachment, place: alone}, // a node decides how long it takes
	runs.TellFollowUp: {send: (*attempt).sendFollowUp, place: inThread, texts: manyTexts},
	runs.TellNotice:   {send: (*attempt).sendMention, place: inThread},
	runs.TellReminder: {send: (*attempt).sendReminder, place: inItsChannel},
	runs.TellAlarm:    {send: (*attempt).sendAlarm, place: alone},
	runs.TellChannel:  {send: (*attempt).sendNotice, place: inClusterChannel, texts: manyTexts},
	progress:          {send: (*attempt).showProgress},
	digest:            {send: (*attempt).sendDigest},
}

// kindOf returns what the sender knows of a kind.
func kindOf(k runs.Kind) messageKind {
	if kind, ok := messageKinds[k]; ok {
		return kind
	}
	return messageKind{send: (*attempt).sendUnknown, place: inItsChannel} // a later version wrote the row
}

// inItsChannel places a message by itself in the channel that has it, or will
// have it.
func inItsChannel(ctx context.Context, s *sender, row runs.Outgoing, known map[string]string) (key, queue string) {
	key = string(row.Kind) + "/" + row.Run
	return key, s.queueName(ctx, key, row, known)
}

// inThread places a message into the thread of the run's message, and so behind
// it in the same queue.
func inThread(ctx context.Context, s *sender, row runs.Outgoing, known map[string]string) (key, queue string) {
	return string(row.Kind) + "/" + row.Run, s.queueName(ctx, runKey(row.Run), row, known)
}

// alone gives a run's message a queue of its own, so that nothing waits for it.
func alone(_ context.Context, _ *sender, row runs.Outgoing, _ map[string]string) (key, queue string) {
	key = string(row.Kind) + "/" + row.Run
	return key, key
}

// inClusterChannel places a message in the channel of the row's cluster.
func inClusterChannel(_ context.Context, s *sender, row runs.Outgoing, _ map[string]string) (key, queue string) {
	channel := cmp.Or(row.Origin.Channel, s.clusterChannel(row.Cluster))
	return "say/" + row.Cluster + "/" + channel, channel
}

// queueName returns the queue of a run's message. It looks it up once while
// rows wait.
func (s *sender) queueName(ctx context.Context, key string, row runs.Outgoing, known map[string]string) string {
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
