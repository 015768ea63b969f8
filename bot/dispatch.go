package bot

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/jobs"
	"alsbot/runs"
	"alsbot/store"
)

const (
	askLimit      = 2500 * time.Millisecond // Slack waits 3 s for an acknowledgement
	ackTooLate    = 2900 * time.Millisecond // by then Slack may have told the person that the command failed
	pressAckAfter = 800 * time.Millisecond  // a press that takes longer is acknowledged before it is decided
	pressLimit    = 15 * time.Second
	replyLimit    = time.Minute
	personLimit   = 700 * time.Millisecond // a look-up of who sent a delivery
	maxAck        = 16 << 10               // bytes of an acknowledgement; Slack silently drops more than 20,480
)

// ack acknowledges a delivery once, with a payload or without one (nil). It
// reports whether Slack got the payload.
type ack func(payload json.RawMessage) bool

// handle carries out one delivery and acknowledges it. Socket Mode and HTTP
// both call it.
func (b *Bot) handle(ctx context.Context, d delivery, ack ack) {
	defer func() {
		if p := recover(); p != nil {
			b.answer(ctx, d, ack, b.failure(d, b.recovered("working on a delivery", p)))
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
			b.answer(ctx, d, ack, jobs.Answer{Bad: true, Text: textOtherCommand})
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

// textTypeCommands goes above the help that answers plain text in the Messages tab.
const textTypeCommands = "Nothing started. Begin a command with `%[1]s`, as in `%[1]s status`.\n"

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
func (b *Bot) openFormFor(d delivery, ack ack, a jobs.Answer) {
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
			b.answerPrivately(ctx, d, ack, jobs.Answer{Text: fmt.Sprintf(textNoCommand, b.cfg.Slack.Command)})
			return
		}
	}
	ack(nil)
}

// ask passes a command to the engine. If the engine fails, ask returns a
// sentence that says so.
func (s *services) ask(ctx context.Context, d delivery, text string) jobs.Answer {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	origin := runs.Origin{Channel: d.channel, Thread: d.thread}
	if s.client.checkResponseURL(d.responseURL) == nil {
		origin.ResponseURL = d.responseURL
	}
	a, err := s.engine.Ask(ctx, jobs.Ask{
		Key: d.key(), By: d.principal(), Text: text, Origin: origin, Shown: parseShown(d.shown),
	})
	if err != nil {
		return s.failure(d, err)
	}
	return a
}

// press carries out a press of a button and sends the answer to the person who
// pressed. It acknowledges within a second, even if looking up rights takes
// longer.
func (b *Bot) press(ctx context.Context, d delivery, ack ack) {
	defer time.AfterFunc(pressAckAfter, func() { ack(nil) }).Stop()
	a, err := b.decide(ctx, d)
	if err != nil {
		a = b.failure(d, err)
	}
	b.answer(ctx, d, ack, a)
}

var errUnknownButton = &als.Refusal{Text: textUnknownButton}

// decide carries out what a button stands for. A button has only the run's ID
// and the start of its plan's digest; the engine checks who may press it.
func (b *Bot) decide(ctx context.Context, d delivery) (jobs.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, pressLimit)
	defer cancel()
	switch run, rest, _ := strings.Cut(d.value, " "); {
	case run == "":
	case d.action == actionApprove, d.action == actionReject, d.action == actionComment:
		return b.pressDecision(ctx, d, run, rest)
	case d.action == actionShare:
		return b.share(ctx, d, run)
	case d.action == actionReview:
		return b.review(ctx, d, run)
	case slices.Contains(runCommands, d.action):
		return b.ask(ctx, d, d.action+" "+run), nil
	case strings.HasPrefix(d.action, actionOffer):
		return b.acceptOffer(ctx, d, run, rest)
	case strings.HasPrefix(d.action, actionChoice):
		return b.acceptChoice(ctx, d, rest)
	case homeCommands[d.action] != "":
		return b.pressHome(ctx, d, rest)
	}
	return jobs.Answer{}, errUnknownButton
}

// logIn returns the log for what concerns the delivery.
func (d delivery) logIn(log *slog.Logger) *slog.Logger {
	return log.With("delivery", d.id, "user", d.user)
}

// failure returns the answer to an error. One of alsbot's own is logged, and the answer has a number that
// finds it there.
func (s *services) failure(d delivery, err error) jobs.Answer {
	if errors.As(err, new(*als.Refusal)) || isGone(err) {
		return jobs.Answer{Bad: true, Text: err.Error()}
	}
	id := strings.ToLower(rand.Text()[:8])
	d.logIn(s.log).Error("answering a delivery", "id", id, "channel", d.channel, "text", s.cleaner.line(d.text), "action", d.action, "error", err)
	if errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrLost) {
		return jobs.Answer{Bad: true, Text: textNoStore(id)}
	}
	return jobs.Answer{Bad: true, Text: textTrouble(id)}
}

// answer puts the answer to a command into the acknowledgement. If the
// acknowledgement takes none, or comes too late, answer sends it afterwards.
func (b *Bot) answer(ctx context.Context, d delivery, ack ack, a jobs.Answer) {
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
func (b *Bot) answerPrivately(ctx context.Context, d delivery, ack ack, a jobs.Answer) {
	if d.kind == kindMention {
		d.kind = kindPress // its answers are for one person
		d.thread = ""
	}
	b.answer(ctx, d, ack, a)
}

// ackPayload renders an answer so that it fits into an acknowledgement.
func (b *Bot) ackPayload(a jobs.Answer) (json.RawMessage, error) {
	as := slack.ResponseTypeEphemeral
	if a.Public {
		as = slack.ResponseTypeInChannel
	}
	for most := maxMessage; ; most /= 2 {
		payload, err := json.Marshal(response(answerInAck(b.cleaner, a, most), as))
		if err != nil || len(payload) <= maxAck || most < 200 {
			return payload, err
		}
	}
}

// reply sends an answer after the acknowledgement: to the response URL, into
// the thread of a mention, or privately in the channel. If that fails, or there
// is no channel, the answer is a direct message.
func (b *Bot) reply(ctx context.Context, d delivery, a jobs.Answer) {
	if a.Text == "" && a.Pre == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, replyLimit)
	defer cancel()
	m := answerMessage(b.cleaner, a, maxMessage)
	err := errors.New("there is no way to answer")
	switch {
	case d.responseURL != "":
		err = b.client.respond(ctx, d.responseURL, m)
	case d.kind == kindMention:
		_, err = b.client.post(ctx, messageRef{Channel: d.channel, TS: d.thread}, m)
	case d.channel != "":
		err = b.client.postEphemeral(ctx, d.channel, d.user, m)
	case d.onHome && b.client.openView(ctx, delivery{trigger: d.trigger}, noteView(b.cleaner, "alsbot", a.Text)) == nil:
		return
	}
	if err != nil && d.user != "" {
		if d.channel != "" {
			d.logIn(b.log).Warn("an answer can't be shown where it was asked for; sending a direct message", "channel", d.channel, "error", err)
		}
		err = b.client.postDirect(ctx, d.user, m)
	}
	if err != nil {
		d.logIn(b.log).Warn("answering", "channel", d.channel, "error", err, "answer", b.cleaner.line(a.Text))
	}
}
