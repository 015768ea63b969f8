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

// press carries out a press of a button and sends the answer to the person who pressed. It acknowledges within a second, even if
// looking up rights takes longer.
func (b *Bot) press(ctx context.Context, d inbox.Delivery, ack inbox.Ack) {
	ackTimer := time.AfterFunc(pressAckAfter, func() { ack(nil) })
	defer ackTimer.Stop()

	answer, err := b.runButton(ctx, d)
	if err != nil {
		answer = b.failure(d, err)
	}

	if b.isRedundant(d, answer) {
		answer = reply.Answer{}
	}

	b.answer(ctx, d, ack, answer)
}

// isRedundant reports whether a message with the same news appears at once in the channel of a press or a form, so that the person
// needs no answer. While Slack is unreachable, that message would be late.
func (b *Bot) isRedundant(d inbox.Delivery, answer reply.Answer) bool {
	isInChannel := d.Channel != "" && !d.OnHome
	return answer.Follows && isInChannel && !b.Away()
}

var errUnknownButton = &model.Refusal{Text: textUnknownButton}

// runButton does what a button stands for. A button's value proves nothing, so the engine checks whether the person may do it.
func (b *Bot) runButton(ctx context.Context, d inbox.Delivery) (reply.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, pressLimit)
	defer cancel()

	// The value is the ID of a run, or action.NoRun, and then an argument whose meaning depends on the button.
	run, argument, _ := strings.Cut(d.Value, " ")
	if run == "" {
		return reply.Answer{}, errUnknownButton
	}

	switch {
	case d.Action == action.Approve, d.Action == action.Reject, d.Action == action.Comment:
		return b.pressDecision(ctx, d, run, argument)
	case d.Action == action.Share:
		return b.share(ctx, d, run)
	case d.Action == action.Review:
		return b.review(ctx, d, run)
	case action.IsRunButton(d.Action):
		// The action ID, such as "retry", is itself a command that takes the run's ID.
		return b.ask(ctx, d, d.Action+" "+run), nil
	case strings.HasPrefix(d.Action, action.OfferPrefix):
		// The run suggested a command, and the argument is the number of that suggestion.
		return b.acceptOffer(ctx, d, run, argument)
	case strings.HasPrefix(d.Action, action.StepPrefix):
		// The argument is a whole command, such as the next step of an alert.
		return b.ask(ctx, d, argument), nil
	case strings.HasPrefix(d.Action, action.ChoicePrefix):
		// The argument is a built-in command, such as `mute`.
		return b.acceptChoice(ctx, d, argument)
	case action.IsHomeButton(d.Action):
		return b.pressHome(ctx, d, argument)
	}

	return reply.Answer{}, errUnknownButton
}

// acceptOffer requests a command that a run suggested, in the name of the person who pressed its button. indexText is the position
// of the command among the run's offers, from 0.
func (b *Bot) acceptOffer(ctx context.Context, d inbox.Delivery, run, indexText string) (reply.Answer, error) {
	r, _, err := b.engine.Load(ctx, run)
	if err != nil && !isUnknownRun(err) { // An unknown run has no offers, so its button is refused below.
		return reply.Answer{}, err
	}

	index, err := strconv.Atoi(indexText)
	if err != nil {
		return reply.Answer{}, errUnknownButton
	}
	offers := r.Offers()
	if index < 0 || index >= len(offers) {
		return reply.Answer{}, errUnknownButton
	}

	answer := b.ask(ctx, d, offers[index])
	// A refusal quotes the command, because the person didn't type it and may now have to.
	if answer.Bad {
		answer.Text = "`" + offers[index] + "`: " + answer.Text
	}

	return answer, nil
}

// acceptChoice runs the command in a button's value, which must be built into alsbot, such as `mute`. Admins can define commands of their
// own in the config. If such a procedure has since taken the command's name, the button would do something else, so it is refused.
func (b *Bot) acceptChoice(ctx context.Context, d inbox.Delivery, command string) (reply.Answer, error) {
	req, err := grammar.Parse(command, b.engine.Commands())
	if err != nil {
		return reply.Answer{}, errUnknownButton
	}
	if op, known := b.engine.Commands().Find(req.Operation); !known || !op.Builtin {
		return reply.Answer{}, errUnknownButton
	}

	return b.ask(ctx, d, command), nil
}

// share posts a run's result, which only its requester has seen, in the channel where it was requested. It refuses if other organizations
// can see the channel. If the app lacks the permission to find that out, it trusts the person, who could also copy the text.
func (b *Bot) share(ctx context.Context, d inbox.Delivery, run string) (reply.Answer, error) {
	r, _, err := b.engine.Load(ctx, run)
	if err != nil {
		return reply.Answer{}, err
	}

	channel, err := b.client.ChannelInfo(ctx, r.Origin.Channel)
	lacksPermission := slackapi.Classify(err).Code == "missing_scope"
	mayBeExternal := err != nil || channel.IsExtShared || channel.IsPendingExtShared
	if mayBeExternal && !lacksPermission {
		b.log.Warn("a result is not shared", "run", run, "channel", r.Origin.Channel, "error", err)
		return reply.Answer{Bad: true, Text: textNotShared}, nil
	}

	return b.engine.Share(ctx, run, d.Principal())
}
