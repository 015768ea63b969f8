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
	ackTooLate    = 2900 * time.Millisecond // After this time, Slack may have told the person that the command failed.
	pressAckAfter = 800 * time.Millisecond  // A press that takes longer is acknowledged before it is handled.
	pressLimit    = 15 * time.Second
	replyLimit    = time.Minute
	personLimit   = time.Second // Looking up the sender of a delivery may take this long.
)

// handle carries out one delivery and acknowledges it. Socket Mode and HTTP
// both call it.
func (b *Bot) handle(ctx context.Context, d inbox.Delivery, ack inbox.Ack) {
	defer func() {
		if p := recover(); p != nil {
			b.log.Error("panic while working on a delivery", "panic", p, "stack", string(debug.Stack()))
			b.answer(ctx, d, ack, b.failure(d, fmt.Errorf("panic while working on a delivery: %v", p)))
		}
	}()

	if d.Kind == inbox.KindSuggest {
		ack(b.suggest(ctx, d))
		return
	}

	plainText := b.filter.isMentionWithoutCommand(ctx, d)
	if plainText && (!d.Direct || d.User == b.client.BotUser()) {
		b.hint(ctx, d, ack)
		return
	}

	if plainText {
		d.Text = "help" // The text is not a command, so it is neither run nor recorded.
	}

	if d.Kind == inbox.KindIgnored || !b.filter.isNew(ctx, d) {
		ack(nil)
		return
	}

	if no, refused := b.filter.refuseSender(ctx, d); refused {
		if no.Text == "" {
			ack(nil)
			return
		}
		b.answerPrivately(ctx, d, ack, b.filter.auditRefusal(ctx, d, no))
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
		b.mention(ctx, d, ack, plainText)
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

	a := b.ask(ctx, d, d.Text)
	if a.Form != nil || strings.TrimSpace(d.Text) == "" {
		b.openFormFor(d, ack, a)
		return
	}

	if a.Follows && !b.Away() { // While Slack accepts no messages, this answer is the only sign that the command has arrived.
		ack(nil)
		return
	}

	if refusal := b.client.Outages.Refusal(); refusal != nil && !a.Bad {
		a.Small = strings.TrimSpace(a.Small + " Messages wait: " + refusal.Error() + ".")
	}

	b.answer(ctx, d, ack, a)
}

// mention answers a message that begins with the bot's mention, in the message's thread. plainText marks a direct message without
// a command. Its answer is the help, which goes into a thread only if the message was written in one.
func (b *Bot) mention(ctx context.Context, d inbox.Delivery, ack inbox.Ack, plainText bool) {
	text := b.threads.expandCommand(ctx, d)
	a, late := b.threads.refuseLate(d, text)
	if !late {
		a = b.ask(ctx, d, text)
	}
	if plainText && !a.Bad {
		a.Text = fmt.Sprintf(textTypeCommands, b.cfg.Slack.Command) + a.Text
	}

	// A message that is in no thread has its own timestamp as its thread.
	if plainText && d.Thread == d.TS {
		d.Thread = ""
	}

	ack(nil) // The acknowledgement of an event can't carry an answer.
	b.filter.recordMention(ctx, d)
	b.reply(ctx, d, a)
}

// openFormFor opens a form for an incomplete command. It acknowledges the command at once and opens the form in the background,
// so that other commands don't wait.
func (b *Bot) openFormFor(d inbox.Delivery, ack inbox.Ack, a reply.Answer) {
	req := model.Request{}
	if a.Form != nil {
		req = *a.Form
	}
	// Slack opens a modal only for a trigger. Without one, or if the pool is full, the person gets the answer as text.
	if d.Trigger == "" || !b.others.submit(func(ctx context.Context) { b.offerForm(ctx, d, req, a) }) {
		b.answer(context.Background(), d, ack, a)
		return
	}
	ack(nil)
}

// hint explains how to give a command, to a person who has mentioned the bot without one. People also just talk about alsbot, so
// each person gets at most one hint in ten minutes.
func (b *Bot) hint(ctx context.Context, d inbox.Delivery, ack inbox.Ack) {
	if d.User != b.client.BotUser() && b.filter.dedup.firstTime("hint "+d.User, time.Now()) {
		if _, refused := b.filter.refuseSender(ctx, d); !refused {
			b.answerPrivately(ctx, d, ack, reply.Answer{Text: fmt.Sprintf(textNoCommand, b.cfg.Slack.Command)})
			return
		}
	}
	ack(nil)
}

// ask passes a command to the engine. If the engine fails, the answer says so.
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

	a, err := s.engine.Ask(ctx, reply.Ask{
		Key: d.Key(), By: d.Principal(), Text: text, Origin: origin, Shown: action.ParseShown(d.ShownPlan),
		Offered: strings.HasPrefix(d.Action, action.OfferPrefix),
	})
	if err != nil {
		return s.failure(d, err)
	}
	return a
}

// failure turns an error into an answer. An internal error is logged under a random ID, and the answer gives only that ID.
func (s *services) failure(d inbox.Delivery, err error) reply.Answer {
	if errors.As(err, new(*model.Refusal)) || isUnknownRun(err) {
		return reply.Answer{Bad: true, Text: err.Error()}
	}
	id := strings.ToLower(rand.Text()[:8])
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

// ackPayload renders an answer so that it fits into an acknowledgement.
func (b *Bot) ackPayload(a reply.Answer) (json.RawMessage, error) {
	as := slack.ResponseTypeEphemeral
	if a.Public {
		as = slack.ResponseTypeInChannel
	}
	for most := view.MaxMessage; ; most /= 2 {
		payload, err := json.Marshal(slackapi.Response(b.render.AnswerInAck(a, most), as))
		if err != nil || len(payload) <= slackapi.MaxAck || most < 200 {
			return payload, err
		}
	}
}

// reply sends an answer after the acknowledgement: to the response URL, into
// the thread of a mention, or privately in the channel. If that fails, or there
// is no channel, the answer is a direct message.
func (b *Bot) reply(ctx context.Context, d inbox.Delivery, a reply.Answer) {
	if a.Private && d.Kind == inbox.KindMention {
		d.Kind = inbox.KindPress // The answer to a press is shown only to the person who pressed.
		d.Thread = ""
	}

	if a.Text == "" && a.Pre == "" {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, replyLimit)
	defer cancel()

	m := b.render.Answer(a, view.MaxMessage)
	err := errors.New("there is no way to answer")
	switch {
	case d.ResponseURL != "":
		err = b.client.Respond(ctx, d.ResponseURL, m)
	case d.Kind == inbox.KindMention:
		_, err = b.client.Post(ctx, slackapi.MessageRef{Channel: d.Channel, TS: d.Thread}, m)
	case d.Channel != "":
		err = b.client.PostEphemeral(ctx, d.Channel, d.User, m)
	case d.OnHome && b.client.OpenView(ctx, d.Trigger, b.render.Note("alsbot", a.Text)) == nil:
		return
	}
	if err != nil && d.User != "" {
		if d.Channel != "" {
			d.Logger(b.log).Warn("an answer can't be shown where it was asked for; sending a direct message", "channel", d.Channel, "error", err)
		}
		err = b.client.PostDirect(ctx, d.User, m)
	}
	if err != nil {
		d.Logger(b.log).Warn("answering", "channel", d.Channel, "error", err, "answer", b.render.Cleaner.Line(a.Text))
	}
}

// isUnknownRun reports whether err says that the store has no such run.
func isUnknownRun(err error) bool { return errors.As(err, new(*runs.NotFoundError)) }
