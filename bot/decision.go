package bot

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/inbox"
	"alsbot/bot/slackapi"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
)

// closeAll acknowledges a decision and closes all modals. A request in a modal below would otherwise still show as waiting.
var closeAll = toJSON(slack.NewClearViewSubmissionResponse())

// submitDecision handles the submitted modal of an approval or a rejection. If the approver had to type the cluster's name and
// got it wrong, the modal stays open. Otherwise the submission counts as a press of the button.
func (b *Bot) submitDecision(ctx context.Context, d inbox.Delivery, ack inbox.Ack) {
	run, _, _ := strings.Cut(d.Value, " ")
	name := strings.TrimPrefix(d.Inputs.First(action.InputName), "@")
	r, _, err := b.engine.Load(ctx, run)
	switch {
	case err != nil:
		b.answer(ctx, d, ack, b.failure(d, err))
	case d.Action == action.Approve && reply.NeedsName(r) && !strings.EqualFold(name, r.Request.Cluster):
		ack(toJSON(slack.NewErrorsViewSubmissionResponse(map[string]string{action.InputName: textOtherName})))
	case b.filter.dedup.firstTime(d.Key(), time.Now()):
		b.press(ctx, d, func(json.RawMessage) bool { return ack(closeAll) })
	default:
		ack(closeAll)
	}
}

// pressDecision handles a press of Approve or Reject. It refuses a button that belongs to an earlier plan, and opens a modal if
// the decision needs a reason, a comment or the cluster's name.
func (b *Bot) pressDecision(ctx context.Context, d inbox.Delivery, run, digest string) (reply.Answer, error) {
	r, approval, err := b.engine.Load(ctx, run)
	// An unknown run goes on to the engine, which records the press in the audit log.
	if err != nil && !isUnknownRun(err) {
		return reply.Answer{}, err
	}

	isShown := func(full string) bool { return action.DigestPrefix(full) == digest }
	// After an update of alsbot, the button may still carry the former digest of the same plan, which is approval.Same.
	if approval != nil && !isShown(approval.Digest) && (approval.Same == "" || !isShown(approval.Same)) {
		return b.filter.auditRefusal(ctx, d, reply.Answer{Bad: true, Text: textStaleButton}), nil
	}

	by := d.Principal()
	approve := d.Action != action.Reject
	mayNeedModal := d.Action != action.Approve || err != nil || reply.NeedsName(r)
	if d.Kind == inbox.KindPress && mayNeedModal {
		r, refusal, err := b.engine.MayDecide(ctx, run, approve, by)
		switch {
		case approve && err != nil:
			return refusal, err
		case approve && refusal.Bad:
			return b.filter.auditRefusal(ctx, d, refusal), nil
		case err == nil && !refusal.Bad && r.State == runs.Awaiting:
			if err = b.showModal(ctx, d, b.render.DecisionModal(r, approve, d.Value, d.Channel)); err == nil {
				return reply.Answer{}, nil
			}
			d.Logger(b.log).Warn("opening the modal of a decision", "run", r.ID, "error", err)
			// If no modal has opened, a rejection still counts, without a reason. If the modal may be open, nothing is decided.
			if approve || slackapi.Classify(err).Class == slackapi.Unanswered {
				return reply.Answer{Bad: true, Text: textNoDecision}, nil
			}
		}
	}

	ans, err := b.engine.Decide(ctx, run, approve, d.Text, by)
	pressedInModal := d.Kind == inbox.KindPress && d.ViewID != ""
	if pressedInModal {
		b.refreshReview(ctx, d, run)
	}

	return ans, err
}
