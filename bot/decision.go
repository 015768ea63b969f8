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
	// The value is the run's ID, a blank, and the start of the plan's digest.
	runID, _, _ := strings.Cut(d.Value, " ")
	r, _, err := b.engine.Load(ctx, runID)
	if err != nil {
		b.answer(ctx, d, ack, b.failure(d, err))
		return
	}

	typedName := strings.TrimPrefix(d.Inputs.First(action.InputName), "@")
	needsName := d.Action == action.Approve && reply.NeedsName(r)
	if needsName && !strings.EqualFold(typedName, r.Request.Cluster) {
		ack(toJSON(slack.NewErrorsViewSubmissionResponse(map[string]string{action.InputName: textOtherName})))
		return
	}

	if !b.filter.dedup.firstTime(d.Key(), time.Now()) { // Slack delivered this submission before.
		ack(closeAll)
		return
	}

	ackAndClose := func(json.RawMessage) bool { return ack(closeAll) }
	b.press(ctx, d, ackAndClose)
}

// pressDecision handles a press of Approve or Reject. It refuses a button that belongs to an earlier plan, and opens a modal if
// the decision needs a reason, a comment or the cluster's name. digest identifies the plan that was shown with the button.
func (b *Bot) pressDecision(ctx context.Context, d inbox.Delivery, run, digest string) (reply.Answer, error) {
	r, approval, err := b.engine.Load(ctx, run)
	// An unknown run goes on to the engine, which records the press in the audit log.
	isUnknown := isUnknownRun(err)
	if err != nil && !isUnknown {
		return reply.Answer{}, err
	}

	if approval != nil && !isCurrentPlan(approval, digest) {
		return b.filter.auditRefusal(ctx, d, reply.Answer{Bad: true, Text: textStaleButton}), nil
	}

	by := d.Principal()
	approve := d.Action != action.Reject
	// Reject and "Approve with a comment" ask for a text. A plain Approve needs a modal only if the cluster's name has to be typed.
	mayNeedModal := d.Action != action.Approve || isUnknown || reply.NeedsName(r)
	if d.Kind == inbox.KindPress && mayNeedModal {
		r, refusal, err := b.engine.MayDecide(ctx, run, approve, by)
		// If this check fails, an approval stops here. A rejection goes on to Decide, without a modal.
		// refusal.Bad is true if this person may not decide about the run.
		if approve && err != nil {
			return refusal, err
		}
		if approve && refusal.Bad {
			return b.filter.auditRefusal(ctx, d, refusal), nil
		}

		mayDecide := err == nil && !refusal.Bad
		if mayDecide && r.State == runs.Awaiting {
			err := b.showModal(ctx, d, b.render.DecisionModal(r, approve, d.Value, d.Channel))
			if err == nil {
				return reply.Answer{}, nil // The decision comes when the person submits the modal.
			}

			d.Logger(b.log).Warn("opening the modal of a decision", "run", r.ID, "error", err)
			// If no modal opened, a rejection still counts, without a reason. If the modal may be open, nothing is decided.
			mayBeOpen := slackapi.Classify(err).Class == slackapi.Unanswered
			if approve || mayBeOpen {
				return reply.Answer{Bad: true, Text: textNoDecision}, nil
			}
		}
	}

	answer, err := b.engine.Decide(ctx, run, approve, d.Text, by)
	// The modal shows the current state of the request, also if the decision failed.
	pressedInModal := d.Kind == inbox.KindPress && d.ViewID != ""
	if pressedInModal {
		b.refreshReview(ctx, d, run)
	}

	return answer, err
}

// isCurrentPlan reports whether the shortened digest in a button belongs to the plan that awaits the approval.
func isCurrentPlan(approval *runs.Approval, digestPrefix string) bool {
	if action.DigestPrefix(approval.Digest) == digestPrefix {
		return true
	}

	// After an update of alsbot, the button may still carry the former digest of the same plan, which is approval.Same.
	return approval.Same != "" && action.DigestPrefix(approval.Same) == digestPrefix
}
