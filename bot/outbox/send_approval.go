package outbox

import (
	"context"
	"errors"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Nobody may approve a plan that they can't read in full. A request whose plan doesn't fit into its message is therefore posted
// without an Approve button. The transaction that records the message also adds a row for a file with the whole plan
// (send_plan.go). Once Slack has the file, the message gets its button. If an update of alsbot changes the plan, all this happens
// again.

// sendApproval shows the present state of an approval in its message. If the approvers' channel refuses the message, it goes to
// the next channel that accepts it, because nobody can approve a request that they don't see.
func (s *attempt) sendApproval(ctx context.Context, r runs.Run, a *runs.Approval) error {
	if a == nil {
		return nil
	}

	at, wasSent, err := s.index.find(ctx, s.msg.key)
	if err != nil {
		return err
	}

	own, _, err := s.index.find(ctx, runKey(r.ID))
	isOne := at.TS != "" && at == own
	if err != nil || isOne && !view.IsOpenRequest(r, *a) {
		return err // The rows of the run show all that follows.
	}

	if at.TS == "" && own == at {
		isOne = s.joinsRequest(ctx, r, s.requestChannel(r, at, wasSent))
	}

	if isOne && !view.IsOpenRequest(r, *a) { // The request has been decided before Slack got it.
		s.msg.inTx = func(tx store.Tx) error { return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}) }
		return nil
	}

	channels := s.approvalChannels(r)
	if at.TS != "" {
		channels = append([]string{at.Channel}, channels...)
	}

	m := s.approvalMessage(ctx, r, *a, isOne)
	// A newly posted message has no file with the plan in its thread yet, so fresh is rendered without one.
	a.Unshown = s.render.WhyPlanIsIncomplete(r)
	a.Filed = false
	fresh := s.approvalMessage(ctx, r, *a, isOne)
	code := noApprovalChannel

	// The same holds for an outdated request, whose message and file show an earlier plan.
	if a.Outdated {
		m = fresh
	}

	for _, channel := range channels {
		err := s.updateOrPost(ctx, at, slackapi.MessageRef{Channel: channel}, m, fresh)
		if posted := s.msg.at; posted != nil {
			s.msg.misplaced = posted.Channel != channels[0]
			s.msg.inTx = func(tx store.Tx) error {
				return errors.Join(runs.SetPosted(tx, r.ID, posted.Channel), recordUnshown(tx, *a))
			}
			// Another channel may have refused the request. The run's own message is on its way then, and stays.
			if isOne && s.joinsRequest(ctx, r, posted.Channel) {
				s.msg.andThen(func(tx store.Tx) error { return messages.Put(tx, runKey(r.ID), *posted) })
			}
		} else if a.Outdated && err == nil {
			s.msg.inTx = func(tx store.Tx) error { return recordUnshown(tx, *a) }
		}

		if !s.rejected(err, channel) {
			return err
		}

		code = slackapi.Classify(err).Code
		at = slackapi.MessageRef{}
	}

	s.notifyRequester(s.graceCtx, r, fresh, code)
	s.msg.at = &slackapi.MessageRef{Channel: s.msg.queue, Refused: code}
	s.msg.misplaced = true
	return nil
}

// recordUnshown records whether a request's message shows the whole of its new plan. If it doesn't, recordUnshown adds a row for
// the file with the whole plan. shown is the approval as the message shows it.
func recordUnshown(tx store.Tx, shown runs.Approval) error {
	if current, err := runs.SetCurrent(tx, shown.Run, shown.Digest); err != nil || !current {
		return err // If the plan has changed meanwhile, another row of the outbox shows the newer plan.
	}
	const filed = false // The file with this plan isn't posted yet.
	if _, err := runs.SetShown(tx, shown.Run, shown.Unshown, filed); err != nil || shown.Unshown == "" {
		return err
	}
	return runs.Post(tx, runs.Outgoing{Kind: runs.PostPlan, Run: shown.Run})
}

// approvers returns the IDs of the people and groups who can approve a run.
func (s *Sender) approvers(r runs.Run) []string {
	c, _ := s.cfg.Cluster(r.Request.Cluster)
	return c.AccessOf(s.cfg.Access).Approver
}

// approvalMessage renders a request that mentions its approvers. Slack notifies them only when it is first posted.
// isOne is true if the run has no other message.
func (s *Sender) approvalMessage(ctx context.Context, r runs.Run, a runs.Approval, isOne bool) view.Message {
	if r.State.Final() && a.State == runs.ApprovalGiven {
		own, _, _ := s.index.find(ctx, runKey(r.ID)) // Without the location, the outcome has no link.
		_, thread := s.runDestination(ctx, r)
		return s.render.Outcome(r, a, s.client.Link(own, thread))
	}

	frozen, err := s.engine.Waiting(ctx, r.ID)
	if err != nil { // The request has to be shown anyway, and the gate is asked again at the approval.
		s.log.Warn("reading whether a request falls into a freeze", "run", r.ID, "error", err)
	}

	render := s.render.WithPromotion(s.engine.Promotion(ctx, r)).WithFreeze(frozen)
	m := render.ApprovalWithMentions(r, a, s.approvers(r))
	if isOne {
		m = m.WithCancelButton(r)
	}

	m.Kind = runs.PostApproval
	return m
}
