package bot

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/jobs"
	"alsbot/runs"
)

// A person who rejects is asked for a reason, and one who approves can give a
// comment; both may stay empty. Who approves something for a whole cluster also
// types its name. The modal's private metadata has the button's value and the
// channel of the request. When the modal comes back, the engine checks again who may
// decide about what.
const (
	callbackReject  = "reject"
	callbackApprove = "approve-form"
	inputWhy        = "why"
	inputName       = "name"
	openLimit       = 2 * time.Second // a trigger lives for three seconds
)

// closeAll acknowledges a decision: the request below its modal, as on Home, would still say that
// it waits.
var closeAll = encoded(slack.NewClearViewSubmissionResponse())

// decisions has the button that each modal stands for.
var decisions = map[string]string{callbackApprove: actionApprove, callbackReject: actionReject}

func decisionModal(c cleaner, d delivery, r runs.Run, approve bool) slack.ModalViewRequest {
	card := newCard(c)
	card.line(card.bold(impactOf(r)))
	card.line(append([]part{card.code(r.Text), card.say(", requested by ")}, who(card, r.By)...)...)
	v := slack.ModalViewRequest{
		Type: slack.VTModal, CallbackID: callbackReject, PrivateMetadata: d.value + " " + d.channel,
		Title: plainText(rejectTitle, 24), Submit: plainText(wordReject, 24), Close: plainText(wordNotNow, 24),
		Blocks: slack.Blocks{BlockSet: card.message("").blocks},
	}
	add := func(b slack.Block) { v.Blocks.BlockSet = append(v.Blocks.BlockSet, b) }
	label, example := rejectLabel, rejectExample
	if approve {
		v.CallbackID, v.Title, v.Submit = callbackApprove, plainText(approveTitle, 24), plainText(wordApprove, 24)
		label, example = approveLabel, approveExample
		if jobs.NeedsName(r) {
			add(slack.NewInputBlock(inputName, plainText(nameLabel, 150), plainText(nameHint, 150), slack.NewPlainTextInputBlockElement(nil, inputName)))
		}
	}
	text := slack.NewPlainTextInputBlockElement(plainText(example, 150), inputWhy)
	text.Multiline, text.MaxLength = true, als.MaxReason
	why := slack.NewInputBlock(inputWhy, plainText(label, 150), nil, text)
	why.Optional = true
	add(why)
	return v
}

// submitDecision keeps a modal open until it has the name that it asks for. Then it counts as a press.
func (b *Bot) submitDecision(ctx context.Context, d delivery, ack ack) {
	run, _, _ := strings.Cut(d.value, " ")
	name := strings.TrimPrefix(d.values.one(inputName), "@")
	switch r, _, err := b.engine.Load(ctx, run); {
	case err != nil:
		b.answer(ctx, d, ack, b.failure(d, err))
	case d.action == actionApprove && jobs.NeedsName(r) && !strings.EqualFold(name, r.Request.Cluster):
		ack(encoded(slack.NewErrorsViewSubmissionResponse(map[string]string{inputName: textOtherName})))
	case b.gate.dedup.firstTime(d.key(), time.Now()):
		b.press(ctx, d, func(json.RawMessage) bool { return ack(closeAll) })
	default:
		ack(closeAll)
	}
}

// pressDecision carries out a press of Approve or Reject, unless it is of an earlier plan. What needs more
// than a press opens a modal.
func (b *Bot) pressDecision(ctx context.Context, d delivery, run, digest string) (jobs.Answer, error) {
	r, a, err := b.engine.Load(ctx, run)
	if err != nil && !isGone(err) { // the engine puts a press on no run on record
		return jobs.Answer{}, err
	}
	if a != nil && digestPrefix(a.Digest) != digest && (a.Same == "" || digestPrefix(a.Same) != digest) {
		return b.gate.noteRefused(ctx, d, jobs.Answer{Bad: true, Text: textStaleButton}), nil
	}
	by, approve := d.principal(), d.action != actionReject
	if d.kind == kindPress && (d.action != actionApprove || err != nil || jobs.NeedsName(r)) {
		switch r, no, err := b.engine.MayDecide(ctx, run, approve, by); {
		case approve && err != nil:
			return no, err
		case approve && no.Bad:
			return b.gate.noteRefused(ctx, d, no), nil
		case err == nil && !no.Bad && r.State == runs.Awaiting:
			if err = b.client.openView(ctx, d, decisionModal(b.cleaner, d, r, approve)); err == nil {
				return jobs.Answer{}, nil
			}
			d.logIn(b.log).Warn("opening the modal of a decision", "run", r.ID, "error", err)
			if approve || classify(err).fate == unknown { // a rejection counts without a reason, unless the modal may be there
				return jobs.Answer{Bad: true, Text: textNoDecision}, nil
			}
		}
	}
	ans, err := b.engine.Decide(ctx, run, approve, d.text, by)
	if d.kind == kindPress && d.view != "" {
		b.refreshReview(ctx, d, run)
	}
	return ans, err
}
