package bot

import (
	"context"
	"strconv"
	"strings"
	"time"

	"alsbot/bot/action"
	"alsbot/bot/inbox"
	"alsbot/bot/slackapi"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/jobs/reply"
)

// press carries out a press of a button and sends the answer to the person who
// pressed. It acknowledges within a second, even if looking up rights takes
// longer.
func (b *Bot) press(ctx context.Context, d inbox.Delivery, ack inbox.Ack) {
	defer time.AfterFunc(pressAckAfter, func() { ack(nil) }).Stop()
	a, err := b.runButton(ctx, d)
	if err != nil {
		a = b.failure(d, err)
	}
	if a.Follows && d.Channel != "" && !d.OnHome && !b.Away() { // An answer could arrive below the run's own message.
		a = reply.Answer{}
	}
	b.answer(ctx, d, ack, a)
}

var errUnknownButton = &model.Refusal{Text: textUnknownButton}

// runButton does what a button stands for. A button's value proves nothing, so the engine checks whether the person may do it.
func (b *Bot) runButton(ctx context.Context, d inbox.Delivery) (reply.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, pressLimit)
	defer cancel()

	run, rest, _ := strings.Cut(d.Value, " ")
	switch {
	case run == "":
	case d.Action == action.Approve, d.Action == action.Reject, d.Action == action.Comment:
		return b.pressDecision(ctx, d, run, rest)
	case d.Action == action.Share:
		return b.share(ctx, d, run)
	case d.Action == action.Review:
		return b.review(ctx, d, run)
	case action.IsRunButton(d.Action):
		return b.ask(ctx, d, d.Action+" "+run), nil
	case strings.HasPrefix(d.Action, action.OfferPrefix):
		return b.acceptOffer(ctx, d, run, rest)
	case strings.HasPrefix(d.Action, action.StepPrefix):
		return b.ask(ctx, d, rest), nil
	case strings.HasPrefix(d.Action, action.ChoicePrefix):
		return b.acceptChoice(ctx, d, rest)
	case action.IsHomeButton(d.Action):
		return b.pressHome(ctx, d, rest)
	}

	return reply.Answer{}, errUnknownButton
}

// acceptOffer requests a command that a run has suggested, in the name of the person who pressed its button.
func (b *Bot) acceptOffer(ctx context.Context, d inbox.Delivery, run, which string) (reply.Answer, error) {
	r, _, err := b.engine.Load(ctx, run)
	if err != nil && !isUnknownRun(err) {
		return reply.Answer{}, err
	}

	n, err := strconv.Atoi(which)
	offers := r.Offers()
	if err != nil || n < 0 || n >= len(offers) {
		return reply.Answer{}, errUnknownButton
	}

	a := b.ask(ctx, d, offers[n])
	// Name the command, because the person hasn't typed it and may now have to.
	if a.Bad {
		a.Text = "`" + offers[n] + "`: " + a.Text
	}

	return a, nil
}

// acceptChoice runs the built-in command of a button. It refuses if a procedure in the config has since taken the command's name.
func (b *Bot) acceptChoice(ctx context.Context, d inbox.Delivery, command string) (reply.Answer, error) {
	req, err := grammar.Parse(command, b.engine.Commands())
	if op, known := b.engine.Commands().Find(req.Operation); err != nil || !known || !op.Builtin {
		return reply.Answer{}, errUnknownButton
	}
	return b.ask(ctx, d, command), nil
}

// share posts a private result in its channel. It refuses if other organizations can see the channel. If the app lacks the
// permission to find that out, it trusts the person, who could also copy the text.
func (b *Bot) share(ctx context.Context, d inbox.Delivery, run string) (reply.Answer, error) {
	r, _, err := b.engine.Load(ctx, run)
	if err != nil {
		return reply.Answer{}, err
	}

	ch, err := b.client.ChannelInfo(ctx, r.Origin.Channel)
	lacksPermission := slackapi.Classify(err).Code == "missing_scope"
	if !lacksPermission && (err != nil || ch.IsExtShared || ch.IsPendingExtShared) {
		b.log.Warn("a result is not shared", "run", run, "channel", r.Origin.Channel, "error", err)
		return reply.Answer{Bad: true, Text: textNotShared}, nil
	}

	return b.engine.Share(ctx, run, d.Principal())
}
