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

	"alsbot/als"
	"alsbot/jobs/reply"
	"alsbot/runs"
	"alsbot/store"
)

const (
	ackTooLate    = 2900 * time.Millisecond // by then Slack may have told the person that the command failed
	pressAckAfter = 800 * time.Millisecond  // a press that takes longer is acknowledged before it is decided
	pressLimit    = 15 * time.Second
	replyLimit    = time.Minute
	personLimit   = 700 * time.Millisecond // a look-up of who sent a delivery
)

// handle carries out one delivery and acknowledges it. Socket Mode and HTTP
// both call it.
func (b *Bot) handle(ctx context.Context, d delivery, ack ack) {
	defer func() {
		if p := recover(); p != nil {
			b.log.Error("panic while working on a delivery", "panic", p, "stack", string(debug.Stack()))
			b.answer(ctx, d, ack, b.failure(d, fmt.Errorf("panic while working on a delivery: %v", p)))
		}
	}()
	if d.kind == kindSuggest {
		ack(b.suggest(ctx, d))
		return
	}
	talk := b.gate.isTalk(ctx, d)
	if talk && (!d.direct || d.user == b.client.botUser()) {
		b.hint(ctx, d, ack)
		return
	}
	if talk {
		d.text = "help" // what was written is no command, so it is neither run nor recorded
	}
	if d.kind == kindIgnored || !b.gate.isNew(ctx, d) {
		ack(nil)
		return
	}
	if no, refused := b.gate.refuseSender(ctx, d); refused {
		if no.Text == "" {
			ack(nil)
			return
		}
		b.answerPrivately(ctx, d, ack, b.gate.noteRefused(ctx, d, no))
		return
	}
	switch d.kind {
	case kindCommand:
		if d.command != b.cfg.Slack.Command {
			b.answer(ctx, d, ack, reply.Answer{Bad: true, Text: textOtherCommand})
			return
		}
		a := b.ask(ctx, d, d.text)
		if a.Form != nil || strings.TrimSpace(d.text) == "" {
			b.openFormFor(d, ack, a)
			return
		}
		b.answer(ctx, d, ack, a)
	case kindForm:
		b.form(ctx, d, ack)
	case kindHome:
		ack(nil)
		b.homes.openHome(ctx, d)
	case kindMention:
		b.mention(ctx, d, ack, talk)
	case kindDecision:
		b.submitDecision(ctx, d, ack)
	case kindPress:
		b.press(ctx, d, ack)
	case kindIgnored, kindSuggest: // acknowledged above
	}
}

// mention answers a message that begins with the bot's mention, in its thread. Plain text in a direct message (talk)
// gets the help, in a thread only if it was written in one.
func (b *Bot) mention(ctx context.Context, d delivery, ack ack, talk bool) {
	text := b.threads.meant(ctx, d)
	a, late := b.threads.tooLate(d, text)
	if !late {
		a = b.ask(ctx, d, text)
	}
	if talk && !a.Bad {
		a.Text = fmt.Sprintf(textTypeCommands, b.cfg.Slack.Command) + a.Text
	}
	if talk && d.thread == d.ts {
		d.thread = ""
	}
	ack(nil) // an event takes no answer
	b.gate.recordMention(ctx, d)
	b.reply(ctx, d, a)
}

// openFormFor opens a form for a command that lacks something. It acknowledges the
// command at once and doesn't hold up others.
func (b *Bot) openFormFor(d delivery, ack ack, a reply.Answer) {
	req := als.Request{}
	if a.Form != nil {
		req = *a.Form
	}
	if d.trigger == "" || !b.slow.submit(func(ctx context.Context) { b.offerForm(ctx, d, req, a) }) {
		b.answer(context.Background(), d, ack, a)
		return
	}
	ack(nil)
}

// hint tells a person whose mention gave no command how to give one: not again for
// some minutes, as people also talk about alsbot.
func (b *Bot) hint(ctx context.Context, d delivery, ack ack) {
	if d.user != b.client.botUser() && b.gate.dedup.firstTime("hint "+d.user, time.Now()) {
		if _, refused := b.gate.refuseSender(ctx, d); !refused {
			b.answerPrivately(ctx, d, ack, reply.Answer{Text: fmt.Sprintf(textNoCommand, b.cfg.Slack.Command)})
			return
		}
	}
	ack(nil)
}

// ask passes a command to the engine. If the engine fails, ask returns a
// sentence that says so.
func (s *services) ask(ctx context.Context, d delivery, text string) reply.Answer {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	origin := runs.Origin{Channel: d.channel, Thread: d.thread}
	if s.client.checkResponseURL(d.responseURL) == nil {
		origin.ResponseURL = d.responseURL
	}
	a, err := s.engine.Ask(ctx, reply.Ask{
		Key: d.key(), By: d.principal(), Text: text, Origin: origin, Shown: parseShown(d.shown),
	})
	if err != nil {
		return s.failure(d, err)
	}
	return a
}

// failure returns the answer to an error. One of alsbot's own is logged, and the answer has a number that
// finds it there.
func (s *services) failure(d delivery, err error) reply.Answer {
	if errors.As(err, new(*als.Refusal)) || isUnknownRun(err) {
		return reply.Answer{Bad: true, Text: err.Error()}
	}
	id := strings.ToLower(rand.Text()[:8])
	d.logIn(s.log).Error("answering a delivery", "id", id, "channel", d.channel, "text", s.render.cleaner.line(d.text), "action", d.action, "error", err)
	if errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrLost) {
		return reply.Answer{Bad: true, Text: textNoStore(id)}
	}
	return reply.Answer{Bad: true, Text: textTrouble(id)}
}

// answer puts the answer to a command into the acknowledgement. If the
// acknowledgement takes none, or comes too late, answer sends it afterwards.
func (b *Bot) answer(ctx context.Context, d delivery, ack ack, a reply.Answer) {
	if d.kind != kindCommand {
		ack(nil)
		b.reply(ctx, d, a)
		return
	}
	payload, err := b.ackPayload(a)
	if err != nil {
		d.logIn(b.log).Error("writing an acknowledgement", "error", err)
	}
	if carried := ack(payload); !carried || !d.came.IsZero() && time.Since(d.came) > ackTooLate {
		b.reply(ctx, d, a)
	}
}

// answerPrivately is answer for a person who gets none in the channel, not even
// in a thread: else everyone who mentions the bot could make it write there.
func (b *Bot) answerPrivately(ctx context.Context, d delivery, ack ack, a reply.Answer) {
	if d.kind == kindMention {
		d.kind = kindPress // its answers are for one person
		d.thread = ""
	}
	b.answer(ctx, d, ack, a)
}

// ackPayload renders an answer so that it fits into an acknowledgement.
func (b *Bot) ackPayload(a reply.Answer) (json.RawMessage, error) {
	as := slack.ResponseTypeEphemeral
	if a.Public {
		as = slack.ResponseTypeInChannel
	}
	for most := maxMessage; ; most /= 2 {
		payload, err := json.Marshal(response(b.render.answerInAck(a, most), as))
		if err != nil || len(payload) <= maxAck || most < 200 {
			return payload, err
		}
	}
}

// reply sends an answer after the acknowledgement: to the response URL, into
// the thread of a mention, or privately in the channel. If that fails, or there
// is no channel, the answer is a direct message.
func (b *Bot) reply(ctx context.Context, d delivery, a reply.Answer) {
	if a.Text == "" && a.Pre == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, replyLimit)
	defer cancel()
	m := b.render.answerMessage(a, maxMessage)
	err := errors.New("there is no way to answer")
	switch {
	case d.responseURL != "":
		err = b.client.respond(ctx, d.responseURL, m)
	case d.kind == kindMention:
		_, err = b.client.post(ctx, messageRef{Channel: d.channel, TS: d.thread}, m)
	case d.channel != "":
		err = b.client.postEphemeral(ctx, d.channel, d.user, m)
	case d.onHome && b.client.openView(ctx, d.trigger, b.render.noteView("alsbot", a.Text)) == nil:
		return
	}
	if err != nil && d.user != "" {
		if d.channel != "" {
			d.logIn(b.log).Warn("an answer can't be shown where it was asked for; sending a direct message", "channel", d.channel, "error", err)
		}
		err = b.client.postDirect(ctx, d.user, m)
	}
	if err != nil {
		d.logIn(b.log).Warn("answering", "channel", d.channel, "error", err, "answer", b.render.cleaner.line(a.Text))
	}
}

// isUnknownRun reports whether err says that the store has no such run.
func isUnknownRun(err error) bool { return errors.As(err, new(*runs.NotFoundError)) }
