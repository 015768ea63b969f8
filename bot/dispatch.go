package bot

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/inbox"
	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/store"
)

const (
	ackTooLate    = 2900 * time.Millisecond // After this time, Slack may have shown the person that the command failed.
	pressAckAfter = 800 * time.Millisecond  // A press that takes longer is acknowledged before it is handled.
	pressLimit    = 15 * time.Second
	replyLimit    = time.Minute
	personLimit   = time.Second // Looking up the sender of a delivery may take this long.
)

// handle carries out one delivery from Slack, such as a slash command or a button press, and acknowledges it. The delivery may have
// arrived over Socket Mode or HTTP. handle first filters out messages without a command, repeated deliveries and refused senders.
func (b *Bot) handle(ctx context.Context, d inbox.Delivery, ack inbox.Ack) {
	defer func() {
		if p := recover(); p != nil {
			b.log.Error("panic while working on a delivery", "panic", p, "stack", string(debug.Stack()))
			b.answer(ctx, d, ack, b.failure(d, fmt.Errorf("panic while working on a delivery: %v", p)))
		}
	}()

	// A person types into the search field of a form's list. The acknowledgement carries the matching options.
	if d.Kind == inbox.KindSuggest {
		ack(b.suggest(ctx, d))
		return
	}

	hasNoCommand := b.filter.isMentionWithoutCommand(ctx, d)
	if hasNoCommand {
		isDirectFromPerson := d.Direct && d.User != b.client.BotUser()
		if !isDirectFromPerson {
			b.hint(ctx, d, ack)
			return
		}
		d.Text = "help" // The text of the direct message is not a command, so it is neither run nor recorded.
	}

	if d.Kind == inbox.KindIgnored || !b.filter.isNew(ctx, d) {
		ack(nil)
		return
	}

	if refusal, refused := b.filter.refuseSender(ctx, d); refused {
		if refusal.Text == "" { // The sender is above a rate limit, and was warned a moment ago.
			ack(nil)
			return
		}
		b.answerPrivately(ctx, d, ack, b.filter.auditRefusal(ctx, d, refusal))
		return
	}

	switch d.Kind {
	case inbox.KindCommand:
		b.command(ctx, d, ack)
	case inbox.KindForm:
		b.form(ctx, d, ack)
	case inbox.KindHome:
		ack(nil)
		b.homes.openHome(ctx, d)
	case inbox.KindMention:
		b.mention(ctx, d, ack, hasNoCommand)
	case inbox.KindDecision:
		b.submitDecision(ctx, d, ack)
	case inbox.KindPress:
		b.press(ctx, d, ack)
	case inbox.KindIgnored, inbox.KindSuggest: // These kinds were acknowledged above.
	}
}

// command answers a slash command. An empty or incomplete command opens a form.
func (b *Bot) command(ctx context.Context, d inbox.Delivery, ack inbox.Ack) {
	if d.Command != b.cfg.Slack.Command {
		b.answer(ctx, d, ack, reply.Answer{Bad: true, Text: textOtherCommand})
		return
	}

	answer := b.ask(ctx, d, d.Text)
	// The engine sets Form if the command lacks only an argument.
	if answer.Form != nil || strings.TrimSpace(d.Text) == "" {
		b.openFormForCommand(d, ack, answer)
		return
	}

	// Follows is true if a message with the same news, such as that of a new run, appears here at once, so no answer is needed.
	// But while Slack accepts no messages, the answer is the only sign that the command arrived.
	if answer.Follows && !b.Away() {
		ack(nil)
		return
	}

	// If Slack refuses alsbot's token, the small print of an accepted command says why no messages follow.
	if refusal := b.client.Outages.Refusal(); refusal != nil && !answer.Bad {
		answer.Small = strings.TrimSpace(answer.Small + " Messages wait: " + refusal.Error() + ".")
	}

	b.answer(ctx, d, ack, answer)
}

// mention answers a message that begins with the bot's mention, in the message's thread. hasNoCommand marks a direct message
// without a command. Its answer is the help, which goes into a thread only if the message was written in a thread.
func (b *Bot) mention(ctx context.Context, d inbox.Delivery, ack inbox.Ack, hasNoCommand bool) {
	text := b.threads.expandCommand(ctx, d)
	answer, late := b.threads.refuseLate(d, text)
	if !late {
		answer = b.ask(ctx, d, text)
	}
	if hasNoCommand && !answer.Bad {
		answer.Text = fmt.Sprintf(textTypeCommands, b.cfg.Slack.Command) + answer.Text
	}

	// A message that is in no thread has its own timestamp as its thread.
	if hasNoCommand && d.Thread == d.TS {
		d.Thread = ""
	}

	ack(nil) // The acknowledgement of an event can't carry an answer.
	b.filter.recordMention(ctx, d)
	b.reply(ctx, d, answer)
}

// openFormForCommand opens a form for an incomplete command. It acknowledges the command at once and opens the form in the background,
// so that other commands don't wait. answer is the engine's answer to the command, and contains what the person typed so far.
func (b *Bot) openFormForCommand(d inbox.Delivery, ack inbox.Ack, answer reply.Answer) {
	req := model.Request{}
	if answer.Form != nil {
		req = *answer.Form
	}

	// Slack opens a modal only with a trigger, which is a short-lived ID that comes with the person's action.
	openForm := func(ctx context.Context) { b.offerForm(ctx, d, req, answer) }
	if d.Trigger != "" && b.others.submit(openForm) {
		ack(nil)
		return
	}

	// There is no trigger, or the pool is full, so the person gets the answer as text.
	b.answer(context.Background(), d, ack, answer)
}

// hint explains how to give a command, to a person who mentioned the bot without a command. People also just talk about alsbot,
// so each person gets at most one hint in ten minutes.
func (b *Bot) hint(ctx context.Context, d inbox.Delivery, ack inbox.Ack) {
	if d.User == b.client.BotUser() || !b.filter.dedup.firstTime("hint "+d.User, time.Now()) {
		ack(nil)
		return
	}
	if _, refused := b.filter.refuseSender(ctx, d); refused {
		ack(nil)
		return
	}

	b.answerPrivately(ctx, d, ack, reply.Answer{Text: fmt.Sprintf(textNoCommand, b.cfg.Slack.Command)})
}

// ask passes the text of a command to the engine, in the name of the delivery's sender, and returns the answer for that person. If the
// engine fails, the answer says so. The line with the one-time code of `alsbot setup` is refused here, because the setup is over.
func (s *services) ask(ctx context.Context, d inbox.Delivery, text string) reply.Answer {
	if s.isForSetup(text) {
		return reply.Answer{Bad: true, Private: true, Text: fmt.Sprintf(textSetUp, s.cfg.Slack.Command)}
	}

	ctx, cancel := context.WithTimeout(ctx, inbox.AskLimit)
	defer cancel()

	origin := runs.Origin{Channel: d.Channel, Thread: d.Thread}
	if s.client.CheckResponseURL(d.ResponseURL) == nil {
		origin.ResponseURL = d.ResponseURL
	}

	answer, err := s.engine.Ask(ctx, reply.Ask{
		Key: d.Key(), By: d.Principal(), Text: text, Origin: origin, Shown: action.ParseShown(d.ShownPlan),
		Offered: strings.HasPrefix(d.Action, action.OfferPrefix), Pressed: action.StartsRun(d.Action),
	})
	if err != nil {
		return s.failure(d, err)
	}
	return answer
}

// failure turns an error into an answer for a person. A refusal or an unknown run is explained by the error's own text. An internal error
// is logged under a random ID, and the answer gives only that ID.
func (s *services) failure(d inbox.Delivery, err error) reply.Answer {
	_, isRefusal := errors.AsType[*model.Refusal](err)
	if isRefusal || isUnknownRun(err) {
		return reply.Answer{Bad: true, Text: err.Error()}
	}

	const idLength = 8
	id := strings.ToLower(rand.Text()[:idLength])
	d.Logger(s.log).Error("answering a delivery", "id", id, "channel", d.Channel,
		"text", s.render.Cleaner.Line(d.Text), "action", d.Action, "error", err)

	if errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrLost) {
		return reply.Answer{Bad: true, Text: textNoStore(id)}
	}
	return reply.Answer{Bad: true, Text: textInternalError(id)}
}

// answer sends the answer to a delivery. The answer to a slash command travels in the acknowledgement. If that is impossible or
// too late, the answer is sent separately.
func (b *Bot) answer(ctx context.Context, d inbox.Delivery, ack inbox.Ack, a reply.Answer) {
	if d.Kind != inbox.KindCommand {
		ack(nil)
		b.reply(ctx, d, a)
		return
	}

	payload, err := b.ackPayload(a)
	if err != nil {
		d.Logger(b.log).Error("writing an acknowledgement", "error", err)
	}

	// ack reports whether the acknowledgement took the payload to Slack.
	carried := ack(payload)
	tooLate := !d.Received.IsZero() && time.Since(d.Received) > ackTooLate
	if !carried || tooLate {
		b.reply(ctx, d, a)
	}
}

// answerPrivately is like answer, but never posts in a channel or a thread. Otherwise anybody who can mention the bot could make
// it write there.
func (b *Bot) answerPrivately(ctx context.Context, d inbox.Delivery, ack inbox.Ack, a reply.Answer) {
	a.Private = true
	b.answer(ctx, d, ack, a)
}

// ackPayload renders an answer so that it fits into an acknowledgement. It halves the length of the text until the payload is small
// enough, or the text is too short to cut further.
func (b *Bot) ackPayload(a reply.Answer) (json.RawMessage, error) {
	const minLength = 200

	responseType := slack.ResponseTypeEphemeral
	if a.Public {
		responseType = slack.ResponseTypeInChannel
	}

	for maxLength := view.MaxMessage; ; maxLength /= 2 {
		payload, err := json.Marshal(slackapi.Response(b.render.AnswerInAck(a, maxLength), responseType))
		if err != nil {
			return nil, err
		}
		if len(payload) <= slackapi.MaxAck || maxLength < minLength {
			return payload, nil
		}
	}
}

// reply sends an answer after the acknowledgement: to the response URL, into the thread of a mention, privately in the channel, or
// in a modal over the Home tab. If that fails, or none of them exists, the answer is sent as a direct message.
func (b *Bot) reply(ctx context.Context, d inbox.Delivery, a reply.Answer) {
	if a.Private && d.Kind == inbox.KindMention {
		d.Kind = inbox.KindPress // The answer to a press is shown only to the person who pressed.
		d.Thread = ""
	}

	// The answer has neither prose nor monospaced text, so there is nothing to send.
	if a.Text == "" && a.Pre == "" {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, replyLimit)
	defer cancel()

	message := b.render.Answer(a, view.MaxMessage)
	err := errors.New("there is no way to answer")
	switch {
	case d.ResponseURL != "":
		err = b.client.Respond(ctx, d.ResponseURL, message)
	case d.Kind == inbox.KindMention:
		_, err = b.client.Post(ctx, slackapi.MessageRef{Channel: d.Channel, TS: d.Thread}, message)
	case d.Channel != "":
		err = b.client.PostEphemeral(ctx, d.Channel, d.User, message)
	case d.OnHome:
		if b.client.OpenView(ctx, d.Trigger, b.render.Note("alsbot", a.Text)) == nil {
			return
		}
	}

	if err != nil && d.User != "" {
		if d.Channel != "" {
			d.Logger(b.log).Warn("an answer can't be shown where it was asked for; sending a direct message", "channel", d.Channel, "error", err)
		}
		err = b.client.PostDirect(ctx, d.User, message)
	}

	if err != nil {
		d.Logger(b.log).Warn("answering", "channel", d.Channel, "error", err, "answer", b.render.Cleaner.Line(a.Text))
	}
}

// isUnknownRun reports whether err says that the store has no such run.
func isUnknownRun(err error) bool {
	_, ok := errors.AsType[*runs.NotFoundError](err)
	return ok
}
