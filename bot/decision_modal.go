package bot

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/jobs/reply"
	"alsbot/runs"
)

// closeAll acknowledges a decision: the request below its modal, as on Home, would still say that
// it waits.
var closeAll = encoded(slack.NewClearViewSubmissionResponse())

// submitDecision keeps a modal open until it has the name that it asks for. Then it counts as a press.
func (b *Bot) submitDecision(ctx context.Context, d delivery, ack ack) {
	run, _, _ := strings.Cut(d.value, " ")
	name := strings.TrimPrefix(d.values.one(inputName), "@")
	switch r, _, err := b.engine.Load(ctx, run); {
	case err != nil:
		b.answer(ctx, d, ack, b.failure(d, err))
	case d.action == actionApprove && reply.NeedsName(r) && !strings.EqualFold(name, r.Request.Cluster):
		ack(encoded(slack.NewErrorsViewSubmissionResponse(map[string]string{inputName: textOtherName})))
	case b.gate.dedup.firstTime(d.key(), time.Now()):
		b.press(ctx, d, func(json.RawMessage) bool { return ack(closeAll) })
	default:
		ack(closeAll)
	}
}

// pressDecision carries out a press of Approve or Reject, unless it is of an earlier plan. What needs more
// than a press opens a modal.
func (b *Bot) pressDecision(ctx context.Context, d delivery, run, digest string) (reply.Answer, error) {
	r, a, err := b.engine.Load(ctx, run)
	if err != nil && !isUnknownRun(err) { // the engine puts a press on no run on record
		return reply.Answer{}, err
	}
	if a != nil && digestPrefix(a.Digest) != digest && (a.Same == "" || digestPrefix(a.Same) != digest) {
		return b.gate.noteRefused(ctx, d, reply.Answer{Bad: true, Text: textStaleButton}), nil
	}
	by, approve := d.principal(), d.action != actionReject
	if d.kind == kindPress && (d.action != actionApprove || err != nil || reply.NeedsName(r)) {
		switch r, no, err := b.engine.MayDecide(ctx, run, approve, by); {
		case approve && err != nil:
			return no, err
		case approve && no.Bad:
			return b.gate.noteRefused(ctx, d, no), nil
		case err == nil && !no.Bad && r.State == runs.Awaiting:
			if err = b.showModal(ctx, d, b.render.decisionModal(r, approve, d.value, d.channel)); err == nil {
				return reply.Answer{}, nil
			}
			d.logIn(b.log).Warn("opening the modal of a decision", "run", r.ID, "error", err)
			if approve || classify(err).fate == unknown { // a rejection counts without a reason, unless the modal may be there
				return reply.Answer{Bad: true, Text: textNoDecision}, nil
			}
		}
	}
	ans, err := b.engine.Decide(ctx, run, approve, d.text, by)
	if d.kind == kindPress && d.view != "" {
		b.refreshReview(ctx, d, run)
	}
	return ans, err
}
